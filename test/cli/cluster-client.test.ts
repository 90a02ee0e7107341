import { otherUrls } from '../../src/cli/requests/cluster-client.js'
import { expect, suite } from '../harness.js'

const member = (number: number, fields: object = {}): { http: string; health: string } => ({
  http: `http://10.0.0.${number}:8080`,
  health: 'alive',
  ...fields
})

suite('the nodes to which a command fails over', ({ test }) => {
  test('are only members, since they get the token: none that is revoked, has left or was never admitted', () => {
    const members = [
      member(1),
      member(2, { health: 'dead' }),
      member(3, { health: 'dead', revoked: true }),
      member(4, { health: 'left' }),
      member(5, { memberId: null })
    ]
    expect.equal(otherUrls(members, 'http://10.0.0.1:8080'), ['http://10.0.0.1:8080', 'http://10.0.0.2:8080'])
  })
})
