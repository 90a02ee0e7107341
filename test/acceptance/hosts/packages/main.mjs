import { connect, open } from 'gokeydb'
import probe from './probe.cjs'

probe({ open, connect }).catch(String).then(console.log)
