import type { Protocol, ScriptCall } from '../core/redis/index.ts'
import type { ByteString } from '../../protocols/kv/index.ts'

/** The state that a script can change outside Lua's memory. It lasts for one run, so scripts never share it. */
export class ScriptRunState {
  readonly call: ScriptCall
  readonly isReadOnly: boolean
  /** The RESP version chosen with `redis.setresp`. */
  protocol: Protocol = 2
  /** The state of `math.random`, once it is used. */
  random: bigint | undefined
  /** The settings of `cjson` that the script has changed. */
  json: Map<string, number | boolean> | undefined
  /** The error that has ended the script, as its client gets it. */
  error: ByteString | undefined
  /** Set if a Redis command has thrown a JavaScript exception, which has interrupted the script. */
  interruption: { readonly thrown: unknown } | undefined

  constructor(call: ScriptCall, isReadOnly: boolean) {
    this.call = call
    this.isReadOnly = isReadOnly
  }
}
