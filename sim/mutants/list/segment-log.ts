import type { Mutant } from '../mutant.ts'

const DURABLE = 'an acknowledged batch survives every crash, and no other is seen in part'
const HONEST = 'damage is reported by name, and never served'
const READS = 'a read gives the acknowledged values of its moment'
const SPACE = 'the space of dead values is freed'

const mutant = (id: string, about: string, breaks: string, file: string, find: string, replace: string): Mutant => ({
  id,
  area: 'storage',
  scenarioKind: 'segment-log',
  seedsMax: 4000,
  about,
  breaks,
  file: `src/disk/log/${file}.ts`,
  find,
  replace
})

/**
 * Defines a mutant (a planted bug) in the segment log that the cluster simulation must detect when run with
 * `--segments`.
 */
const inCluster = (id: string, about: string, breaks: string, file: string, find: string, replace: string): Mutant => ({
  id,
  area: 'storage',
  segments: true,
  seedsMax: 200,
  about,
  breaks,
  file: `src/disk/log/${file}.ts`,
  find,
  replace
})

export const segmentLogMutants: readonly Mutant[] = [
  mutant(
    'recycled-record-replayed',
    'A record from the earlier use of a file is taken for a new one.',
    DURABLE,
    'record',
    ' || claimed.segment !== at.segment',
    ''
  ),
  mutant(
    'misplaced-record-replayed',
    'A record is accepted at another offset than its own.',
    HONEST,
    'record',
    ' || claimed.offset !== at.offset',
    ''
  ),
  mutant(
    'torn-operations-replayed',
    "The checksum of a record's operations is not checked.",
    DURABLE,
    'record',
    ' || crc32(file, 0, start, end) !== file.readUInt32BE(at.offset + OPERATIONS_CRC)',
    ''
  ),
  mutant(
    'torn-extent-replayed',
    'A record counts as complete without its large values.',
    DURABLE,
    'record',
    '&& offset > at.offset)',
    '&& offset > end)'
  ),
  mutant(
    'damage-taken-for-torn-tail',
    'The log is cut at a damaged record although later ones follow.',
    HONEST,
    'replay',
    'hasRecordAfter(salt, file, end) ||',
    ''
  ),
  mutant(
    'next-segment-not-searched',
    'Damage at the end of a segment is taken for the end of the log.',
    HONEST,
    'replay',
    '(segment) => segment > end.segment)',
    '(segment) => segment < 0)'
  ),
  mutant(
    'damaged-extent-served',
    'A large value is not checked when it is read.',
    HONEST,
    'loader',
    'crc32(read.into) === read.crc',
    'crc32(read.into) >= 0'
  ),
  mutant(
    'cached-record-trusted',
    'A record that a killed process left in the page cache is not made durable.',
    DURABLE,
    'writer',
    'files.write(record.at.segment, record.at.offset, record.parts, done)',
    'files.readLater([], done)'
  ),
  mutant(
    'checkpoint-before-first-file',
    'A database is taken over before the log has a file.',
    DURABLE,
    'writer',
    'this.#preparations.shift()',
    'this.#preparations.pop()'
  ),
  mutant(
    'checkpoint-claims-later-batches',
    'Batches that were appended during a checkpoint count as a part of it.',
    DURABLE,
    'writer',
    'segments.checkpoint = end',
    'segments.checkpoint = segments.end'
  ),
  mutant(
    'changes-dropped-before-checkpoint',
    'Changes leave the overlay before the database has them.',
    READS,
    'writer',
    'const changes = memtable.take()',
    'const changes = memtable.take()\n    memtable.release()'
  ),
  mutant(
    'clear-before-checkpoint',
    'A range is cleared before the database has the earlier writes.',
    READS,
    'writer',
    ' || isBefore(this.segments.checkpoint, after)',
    ''
  ),
  mutant(
    'write-overtakes-clear',
    'A write into a range does not wait for its clear.',
    READS,
    'writer',
    " || (job.kind === 'write' && this.#overlapsClear(job.operations))",
    ''
  ),
  mutant(
    'failed-append-acknowledged',
    'A batch is acknowledged although its write failed.',
    DURABLE,
    'writer',
    'if (error !== undefined) this.#fail(error)\n      if (this.#failure',
    "if (error?.code === 'full') this.#fail(error)\n      if (this.#failure"
  ),
  mutant(
    'replayed-references-forgotten',
    'After a start, a segment is emptied without the keys that only the log has.',
    DURABLE,
    'writer',
    'this.#preparations.push((done) => {\n      this.#writeCheckpoint',
    'if (isNew) this.#preparations.push((done) => {\n      this.#writeCheckpoint'
  ),
  mutant(
    'segment-ends-without-successor',
    'A segment ends before the next file exists.',
    DURABLE,
    'segment-manager',
    'return this.#newest > this.end.segment ?',
    'return this.#newest >= this.end.segment ?'
  ),
  mutant(
    'segment-freed-before-checkpoint',
    'A segment is recycled although a start would replay it.',
    DURABLE,
    'segment-manager',
    'return segment < checkpoint.segment &&',
    'return segment < this.end.segment &&'
  ),
  mutant(
    'reference-into-emptied-segment',
    'A new value refers to the segment that is being emptied.',
    READS,
    'segment-manager',
    ' && segment !== this.emptying',
    ''
  ),
  mutant(
    'reference-into-recycled-segment',
    'A new value refers to a segment that is gone.',
    READS,
    'segment-manager',
    'return this.#inUse.has(segment) && ',
    'return '
  ),
  mutant(
    'read-view-loses-its-newest-segment',
    'The segment that was being written is not kept for a read view.',
    READS,
    'segment-manager',
    'segment <= newestSegment',
    'segment < newestSegment'
  ),
  mutant(
    'survey-trusts-old-lists',
    'A segment is emptied by lists that were read before its newest referrer was written.',
    READS,
    'cleaner',
    '!segments.isSettled(segment, checkpoint) ||',
    '!segments.isSettled(segment, { ...checkpoint, ...segments.checkpoint }) ||'
  ),
  mutant(
    'move-undoes-write',
    'A moved value replaces one that was written meanwhile.',
    READS,
    'cleaner',
    '          : undefined\n      )',
    '          : [bytes]\n      )'
  ),
  mutant(
    'move-undoes-clear',
    'A moved value brings a cleared key back.',
    READS,
    'cleaner',
    'if (moves.some(({ key }) => this.#writer.isClearing(key))) return false',
    ''
  ),
  mutant(
    'unread-value-moved',
    'The cleaner moves a value that it could not read.',
    HONEST,
    'cleaner',
    '!loader.damaged.has(key)',
    'key.length > 0'
  ),
  mutant(
    'orphaned-lists-kept',
    'Lists of referrers stay for ever if a crash came after their segment was freed.',
    SPACE,
    'cleaner',
    'this.#previous + 1 < segment',
    'this.#previous > segment'
  ),
  mutant(
    'range-read-holds-segments',
    'A range read never lets go of its segments.',
    SPACE,
    'segment-log',
    'if (given === undefined) readView.close()',
    ''
  ),
  mutant(
    'clear-waits-for-ever',
    'A clear does not request the checkpoint that it waits for.',
    'every request gets a response',
    'writer',
    'for (const after of this.#clears.values()) if (after !== undefined) return true',
    ''
  ),
  mutant(
    'value-taken-for-reference',
    'A small value that looks like a reference is stored as it is.',
    READS,
    'record-builder',
    '|| isReference(value)',
    '|| isReference(key)'
  ),
  inCluster(
    'head-counted-in-rest',
    'The size of a value that is not loaded includes its head.',
    READS,
    'reference',
    'sizeOf(chunks) - chunks[0]!.length',
    'sizeOf(chunks)'
  ),
  inCluster(
    'reference-to-start-of-entry',
    'A value refers to the start of its Raft entry instead of its own bytes.',
    READS,
    'record-builder',
    ' + byteOffset - place.start',
    ''
  ),
  inCluster(
    'stream-omits-newest-keys',
    'A snapshot for a slave lacks the keys after the last one that the database has.',
    READS,
    'read-view',
    'yield this.#memtable.mergeWith([], rest)',
    ''
  ),
  inCluster(
    'move-drops-head',
    'A moved value loses its first part.',
    READS,
    'cleaner',
    '? chunks.map((chunk) =>',
    '? chunks.slice(-1).map((chunk) =>'
  ),
  inCluster(
    'torn-tail-refuses-start',
    'The header of a torn record is taken for that of a later one.',
    DURABLE,
    'record',
    'isBefore(end, claimed)',
    '!isBefore(claimed, end)'
  ),
  {
    ...inCluster(
      'readers-hold-nothing',
      'Segments are recycled while a backup still reads them.',
      READS,
      'segment-manager',
      'this.#readers.add(reader)',
      ''
    ),
    scenarioKind: 'store=backups'
  }
]
