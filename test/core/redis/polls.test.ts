import { onlyPolls } from '../../../src/core/redis/index.ts'
import { expect, suite } from '../../harness.ts'

suite('a write command', ({ test }) => {
  test('is first tried as a read only if it often changes nothing', () => {
    for (const [text, isProbed] of [
      ['pfadd k a', true],
      ['sort k ALPHA', true],
      ['sort k ALPHA STORE d', false],
      ['georadius k 1 2 3 km', true],
      ['georadius k 1 2 3 km STOREDIST d', false],
      ['georadiusbymember k store 3 km ASC', true],
      ['hset k f v', false]
    ] as const) {
      const step = { commands: [text.split(' ')], isTransaction: false, checks: [], tag: undefined, originReplies: [] }
      expect.is(onlyPolls([step]), isProbed, text)
    }
  })
})
