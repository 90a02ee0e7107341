import { assert, DecodeError, Reader, Writer } from '../types/index.js'
import type { MemberId } from '../types/index.js'
import { memberFrom, markSeen } from '../fields.js'
import { CONFIGURATION_LEARNER_COUNT_MAX, CONFIGURATION_VOTER_COUNT_MAX } from './limits.js'
import type { Configuration } from './messages.js'

/** Returns why a configuration is invalid, such as "has 0 voters", or undefined if it is valid. */
export function validateConfiguration({ voters, learners }: Configuration): string | undefined {
  if (voters.length < 1 || voters.length > CONFIGURATION_VOTER_COUNT_MAX) return `has ${voters.length} voters`
  if (learners.length > CONFIGURATION_LEARNER_COUNT_MAX) return `has ${learners.length} learners`
  const seen = new Set<MemberId>()
  for (const member of [...voters, ...learners]) {
    if (seen.has(member)) return `has member ${member} twice`
    seen.add(member)
  }
  return undefined
}

/** Returns the payload of a `configuration` log entry. The order of the members makes no difference to the bytes. */
export function encodeConfiguration(configuration: Configuration): Buffer {
  const error = validateConfiguration(configuration)
  assert(error === undefined, `a configuration ${error}`)
  const writer = new Writer(64)
  writeMembers(writer, 1, configuration.voters)
  if (configuration.learners.length > 0) writeMembers(writer, 2, configuration.learners)
  return writer.finish()
}

function writeMembers(writer: Writer, field: number, members: readonly MemberId[]): void {
  const begun = writer.begin(field)
  for (const member of [...members].sort((a, b) => a - b)) writer.varint(member)
  writer.end(begun)
}

/** @throws {DecodeError} */
export function decodeConfiguration(payload: Uint8Array): Configuration {
  const reader = new Reader(payload)
  let seen = 0
  let voters: readonly MemberId[] = []
  let learners: readonly MemberId[] = []
  for (let field = reader.field(); field !== 0; field = reader.field()) {
    switch (field) {
      case 1:
        voters = readMembers(reader.message(), CONFIGURATION_VOTER_COUNT_MAX)
        break
      case 2:
        learners = readMembers(reader.message(), CONFIGURATION_LEARNER_COUNT_MAX)
        break
      default:
        reader.skip()
        continue
    }
    seen = markSeen(seen, field)
  }
  const error = validateConfiguration({ voters, learners })
  if (error !== undefined) throw new DecodeError(`a configuration ${error}`)
  return { voters, learners }
}

/** @throws {DecodeError} if there are too many members, or they are out of order */
function readMembers(reader: Reader, countMax: number): MemberId[] {
  const members: MemberId[] = []
  while (reader.remaining > 0) {
    if (members.length === countMax) throw new DecodeError(`more than ${countMax} members of a kind in a configuration`)
    const member = memberFrom(reader.varint())
    if (member <= (members[members.length - 1] ?? 0))
      throw new DecodeError(`member ${member} of a configuration is out of order`)
    members.push(member)
  }
  return members
}
