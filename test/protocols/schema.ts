import type protobuf from 'protobufjs'
import type {
  Command,
  CommandEntry,
  HardState,
  KvMessage,
  LogEntry,
  MemberRecord,
  MembershipMessage,
  MemberVersion,
  NodeHeartbeat,
  OriginCommands,
  ProbeHeader,
  ReplicationMessage,
  SnapshotFrame
} from '../../protocols/index.js'
import { loadSchemas } from './generator/load.js'
import {
  blockPlain,
  effectsPlain,
  programPlain,
  queryPlain,
  queryResultPlain,
  storeResultPlain,
  transactionPlain
} from './store-schema.js'
import { watchPlain } from './watch-schema.js'

/** A message as a plain object for protobufjs, with camel-case field names. */
export type Plain = Readonly<Record<string, unknown>>

/** The message type `name` in a protocol's schema, as protobufjs reads the `.proto` file. */
export function schemaType(protocol: string, name: string): protobuf.Type {
  return loadSchemas([protocol]).lookupType(`gokeydb.${protocol}.v1.${name}`)
}

export function schemaEncode(type: protobuf.Type, plain: Plain): Buffer {
  return Buffer.from(type.encode(type.fromObject(plain)).finish())
}

export function schemaDecode(type: protobuf.Type, bytes: Uint8Array): Plain {
  return type.toObject(type.decode(bytes), { longs: Number })
}

/** Builds a repeated field, or nothing if it is empty, as protobufjs does. */
const repeated = (name: string, values: readonly unknown[]): Plain => (values.length === 0 ? {} : { [name]: values })
/** Builds a field, or nothing if its value is undefined. */
const optional = (name: string, value: unknown): Plain => (value === undefined ? {} : { [name]: value })
/** Drops the fields whose value is 0. */
const unlessZero = (fields: Readonly<Record<string, number>>): Plain =>
  Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== 0))
/** The schema's name for a kind: `commitMerge` for `commit-merge`. */
const camelCase = (kind: string): string => kind.replace(/-(.)/g, (_, letter: string) => letter.toUpperCase())
const frameOf = (messages: readonly Plain[]): Plain => repeated('messages', messages)

const healthNumber = { alive: 1, suspect: 2, dead: 3, left: 4 }

function recordPlain(record: MemberRecord): Plain {
  const { multiaddrs, health, ...rest } = record
  return { ...rest, health: healthNumber[health], ...repeated('multiaddrs', multiaddrs) }
}

const versionPlain = ({ health, ...rest }: MemberVersion): Plain => ({ ...rest, health: healthNumber[health] })

function probePlain({ sequence, epoch, durableBatch, updates, requestedMs, clock }: ProbeHeader): Plain {
  return {
    sequence,
    epoch,
    durableBatch,
    ...optional('requestedMs', requestedMs),
    ...optional('clock', clock && { ...clock }),
    ...repeated('updates', updates.map(recordPlain))
  }
}

export function membershipPlain(messages: readonly MembershipMessage[]): Plain {
  return frameOf(
    messages.map((message) => {
      switch (message.kind) {
        case 'ping':
          return { ping: probePlain(message) }
        case 'ack':
          return { ack: probePlain(message) }
        case 'ping-request':
          return { pingRequest: { ...probePlain(message), target: message.target } }
        case 'nack':
          return { nack: { ...probePlain(message), target: message.target } }
        case 'sync':
          return { sync: repeated('records', message.records.map(recordPlain)) }
        case 'digest':
          return {
            digest: {
              reply: message.reply,
              ...repeated('listed', message.listed.map(versionPlain)),
              ...repeated('remembered', message.remembered.map(versionPlain))
            }
          }
      }
    })
  )
}

const entryKindNumber = { noop: 1, commands: 2, map: 3, configuration: 4, slice: 5 }

/**
 * Omits the term of an entry if the previous entry has the same one.
 * @param prevTerm the term of the entry before the first one; if undefined, every entry keeps its term
 */
function entriesPlain(entries: readonly LogEntry[], prevTerm: number | undefined): Plain[] {
  return entries.map(({ term, kind, payload }, place) => {
    const before = place === 0 ? prevTerm : entries[place - 1]?.term
    const repeats = prevTerm !== undefined && before === term
    return {
      ...optional('term', repeats ? undefined : term),
      kind: entryKindNumber[kind],
      ...optional('payload', payload.length === 0 ? undefined : payload)
    }
  })
}

/** @param compact whether an entry omits its term if the entry before has the same one, as the encoder does */
export function replicationPlain(messages: ReadonlyArray<ReplicationMessage | NodeHeartbeat>, compact: boolean): Plain {
  return frameOf(
    messages.map((message) => {
      const { kind, ...rest } = message
      switch (message.kind) {
        case 'append': {
          const { entries, quiesceSession: session, heardRound, quorumAgeMs, kind: _, ...numbers } = message
          return {
            append: {
              ...numbers,
              ...unlessZero({ quiesceSession: session, heardRound, quorumAgeMs }),
              ...repeated('entries', entriesPlain(entries, compact ? message.prevTerm : undefined))
            }
          }
        }
        case 'append-reply': {
          const { quiesceSession: session, promiseMs, unfit, freeSpace, logFull, kind: _, ...numbers } = message
          return {
            appendReply: {
              ...numbers,
              ...optional('quiesceSession', session === 0 ? undefined : session),
              ...optional('promiseMs', promiseMs === 0 ? undefined : promiseMs),
              ...optional('unfit', unfit || undefined),
              ...optional('freeSpace', freeSpace === 'ample' ? undefined : freeSpace === 'short' ? 1 : 2),
              ...optional('logFull', logFull || undefined)
            }
          }
        }
        case 'read-request': {
          const { confirmsTerm, kind: _, ...numbers } = message
          return { readRequest: { ...numbers, ...optional('confirmsTerm', confirmsTerm || undefined) } }
        }
        case 'node-heartbeat': {
          const { woken, kind: _, ...numbers } = message
          return { nodeHeartbeat: { ...numbers, ...repeated('woken', woken) } }
        }
        default:
          return { [camelCase(kind)]: rest }
      }
    })
  )
}

export function logRunPlain(entries: readonly LogEntry[]): Plain {
  return { firstIndex: entries[0]?.index, entries: entriesPlain(entries, 0) }
}

export const hardStatePlain = (state: HardState): Plain => ({ ...state, vote: state.vote ?? 0 })

export function snapshotPlain(frame: SnapshotFrame): Plain {
  switch (frame.kind) {
    case 'header': {
      const {
        configuration: { index, voters, learners },
        slice,
        ...rest
      } = frame.header
      return {
        header: {
          ...rest,
          voters,
          ...repeated('learners', learners),
          configurationIndex: index,
          ...optional(
            'slice',
            slice === undefined
              ? undefined
              : { ...slice.range, sizeBytes: slice.sizeBytes, sealed: slice.sealed ?? 0, mapEpoch: slice.mapEpoch ?? 0 }
          )
        }
      }
    }
    case 'records':
      return { records: repeated('records', frame.records) }
    case 'end':
      return { end: { recordCount: frame.recordCount } }
  }
}

function commandPlain({ sequence, write }: Command): Plain {
  switch (write.op) {
    case 'set':
      return { sequence, op: 1, key: write.key, value: write.value }
    case 'delete':
      return { sequence, op: 2, key: write.key }
    case 'transaction':
      return { sequence, op: 3, transaction: transactionPlain(write.transaction) }
    case 'clear':
      return {
        sequence,
        op: 4,
        firstBucket: write.buckets.first,
        lastBucket: write.buckets.last,
        ...(write.database === 'all' ? {} : { database: write.database })
      }
    case 'block':
      return { sequence, op: 6, block: blockPlain(write.block) }
    case 'program':
      return { sequence, op: 7, program: programPlain(write.program) }
    case 'effects':
      return { sequence, op: 8, effects: effectsPlain(write.effects) }
    case 'time':
      return { sequence, op: 5, firstBucket: write.bucket }
  }
}

const failureNumber = {
  not_master: 1,
  misrouted: 2,
  mastership_lost: 3,
  overloaded: 4,
  disk_full: 5,
  storage_failed: 6,
  read_timeout: 8,
  stopping: 9,
  value_lost: 10,
  wrong_type: 11
}

export function kvPlain(messages: readonly KvMessage[]): Plain {
  return frameOf(
    messages.map((message) => {
      if (message.kind === 'request') {
        const { request } = message
        const { op: _, ...fields } = request
        if (request.op === 'get') return { get: { ...fields, consistency: request.consistency === 'local' ? 2 : 1 } }
        if (request.op === 'query')
          return {
            query: { ...fields, consistency: request.consistency === 'local' ? 2 : 1, query: queryPlain(request.query) }
          }
        return { write: { ...fields, command: commandPlain(request.command) } }
      }
      if (message.kind === 'inquiry') return { inquiry: repeated('ids', message.ids) }
      if (message.kind === 'inquiry-reply') return { inquiryReply: repeated('ids', message.ids) }
      if (message.kind === 'records-request')
        return { recordsRequest: { id: message.id, ...repeated('records', message.records) } }
      if (message.kind === 'entries-request')
        return { entriesRequest: { partition: message.partition, index: message.index } }
      if (message.kind === 'entries-reply')
        return {
          entriesReply: {
            partition: message.partition,
            entries: message.entries,
            ...optional('isIntact', message.isIntact || undefined)
          }
        }
      if (message.kind === 'records-reply') {
        const copies = message.records.map((copy) =>
          Object.fromEntries(Object.entries(copy).filter(([, value]) => value !== undefined && value !== false))
        )
        return { recordsReply: { id: message.id, ...repeated('records', copies) } }
      }
      if (message.kind !== 'response') return watchPlain(message)
      const { response } = message
      const { id } = response
      const trace = optional('trace', response.trace && { ...response.trace, master: response.trace.master ?? 0 })
      switch (response.kind) {
        case 'value':
          return {
            value: {
              id,
              revision: response.revision,
              ageMsMax: response.ageMsMax,
              value: response.value,
              ...optional('expiresAtMs', response.expiresAtMs)
            }
          }
        case 'query':
          return {
            queryResult: { id, ageMsMax: response.ageMsMax, result: queryResultPlain(response.result), ...trace }
          }
        case 'missing':
          return { missing: { id, revision: response.revision, ageMsMax: response.ageMsMax } }
        case 'failed':
          return {
            failed: { id, code: failureNumber[response.code], master: response.master ?? 0, reason: response.reason }
          }
        case 'result': {
          const { result } = response
          if (result.kind !== 'set' && result.kind !== 'delete' && result.kind !== 'expired')
            return { storeResult: { id, result: storeResultPlain(result), ...trace } }
          const { kind, ...fields } = result
          return { [kind === 'expired' ? kind : `${kind}Result`]: { id, ...fields } }
        }
      }
    })
  )
}

export function originCommandsPlain(origins: readonly OriginCommands[]): Plain {
  return repeated(
    'origins',
    origins.map(({ peer, generation, floor, commands }) => ({
      peer,
      generation,
      floor,
      ...repeated('commands', commands.map(commandPlain))
    }))
  )
}

export const commandEntryPlain = ({ origins, removals = [], compare, ...times }: CommandEntry): Plain => ({
  ...originCommandsPlain(origins),
  ...times,
  ...(compare && { compare: { ...compare.range, isExpedited: compare.isExpedited } }),
  ...repeated('removals', removals)
})
