import { encodeReply } from '../../../src/core/redis/index.ts'
import { expect, suite } from '../../harness.ts'

suite('an encoded array', ({ test }) => {
  test('is its head and its encoded elements, whichever kinds follow each other', () => {
    const kinds = ['', 'a', 'b'.repeat(255), 'c'.repeat(256), 7, null, [], ['d']]
    for (const elements of kinds.flatMap((one) => kinds.map((other) => [one, other, one])))
      expect.is(encodeReply(elements, 2), `*3\r\n${elements.map((each) => encodeReply(each, 2)).join('')}`)
    expect.is(encodeReply([[], ['d']], 2), '*2\r\n*0\r\n*1\r\n$1\r\nd\r\n')
  })
})
