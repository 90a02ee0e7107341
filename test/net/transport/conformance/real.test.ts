import { RealTransportWorld } from './real-world.js'
import { conformance } from './suite.js'

conformance('libp2p on loopback', () => new RealTransportWorld())
