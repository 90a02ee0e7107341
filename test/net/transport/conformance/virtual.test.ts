import { conformance } from './suite.js'
import { VirtualTransportWorld } from './virtual-world.js'

conformance("the simulator's network", () => new VirtualTransportWorld())
