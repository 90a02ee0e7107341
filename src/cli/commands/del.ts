import { bytesJson } from '../../client/http/index.js'
import { defineDataCommand, keyOf } from '../data/data-command.js'
import { done, missing } from '../data/session.js'
import { conditionsOf, write, WRITE_FLAGS } from '../data/writes.js'
import { countText } from '../output/text.js'

export const delCommand = defineDataCommand({
  usage: 'del KEY',
  summary: 'deletes a key, or with --prefix many',
  flags: {
    prefix: {
      value: 'PREFIX',
      repeatable: true,
      help: 'instead of KEY, deletes all keys that begin with this, page by page'
    },
    ...WRITE_FLAGS
  },
  wordCountMax: 1,
  parse(args) {
    const [word] = args.words
    const [prefix, ...others] = args.allBytes('prefix')
    const key = prefix ?? keyOf(args, word)
    const conditions = conditionsOf(args, key)
    if (prefix === undefined) return { key, isPrefix: false, conditions }
    if (word !== undefined || others.length > 0) args.refuse('--prefix', '"del" takes one key or one prefix')
    for (const { flag } of conditions)
      args.refuse(flag, 'does not work with --prefix, whose keys are not deleted in one step')
    return { key, isPrefix: true, conditions }
  },
  async run({ key, isPrefix, conditions }, session) {
    if (isPrefix) {
      const deleted = await session.db.clear({ prefix: key })
      return done(session, `${countText(deleted, 'key')} deleted`, { deleted })
    }
    return write(session, conditions, { op: 'delete', key }, (revision, { deleted }) =>
      deleted === false
        ? missing(session, key)
        : done(session, `revision ${revision}`, { ...bytesJson('key', key), deleted: true, revision })
    )
  }
})
