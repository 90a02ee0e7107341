import { conformance } from './suite.js'
import { VirtualWorld } from './virtual-world.js'

conformance("the simulator's network", () => new VirtualWorld())
