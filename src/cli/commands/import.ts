import { DATABASE_MAX } from '../../../protocols/kv/index.ts'
import { validateCertificate } from '../../client/http/index.ts'
import { importKeys, parseSource, PASSWORD_VARIABLE } from '../../tools/transfer/index.ts'
import type { Source, SourceOptions } from '../../tools/transfer/index.ts'
import { looksLikeAddress } from '../requests/addresses.ts'
import { readPemFile } from '../requests/client-certificate.ts'
import { BackupCommandRunner, CLUSTER_FLAGS, readCluster } from '../data/backup-command-runner.ts'
import { ESCAPED_FLAG } from '../data/data-command.ts'
import { reportImport } from '../data/import-report.ts'
import type { ArgumentReader } from '../parsing/argument-reader.ts'
import { defineCommand } from '../parsing/command.ts'

const TLS_FLAGS = ['source-ca', 'source-cert', 'source-key'] as const

export const importCommand = defineCommand({
  usage: 'import SOURCE',
  summary: 'copies keys from Redis, Valkey, etcd, LevelDB or lines of JSON',
  details: `  gokeydb import redis://HOST:6379         all databases; redis://HOST/2 for one; rediss:// for TLS
  gokeydb import etcd://HOST:2379 --db 1   etcds:// for TLS
  gokeydb import ./directory --db 1        a LevelDB, which is not changed
  gokeydb import keys.ndjson               what "gokeydb export" writes; - for stdin

An address may have USER:PASSWORD@ before its host. Other users of this machine can see a command
line, so better put the password into ${PASSWORD_VARIABLE}.
See docs/how-to/migrate.md.

Exit codes: 0 done, 1 failed and nothing changed, 2 bad usage, 5 stopped halfway: retry it,
6 done, except for what cannot be taken and is named on stderr.`,
  completes: 'file',
  flags: {
    replace: { help: 'overwrites the keys that the cluster has already; without it, they are kept' },
    'dry-run': { help: 'only reads the source, and names what cannot be taken; it needs no cluster' },
    db: { value: 'NUMBER', help: "puts all keys into this database (the source's own, or else 0)" },
    prefix: { value: 'PREFIX', help: 'takes only the keys that begin with this' },
    escaped: ESCAPED_FLAG,
    json: { help: 'prints the result as a line of JSON' },
    'source-ca': { value: 'FILE', help: "the authority of the source's certificate, as PEM" },
    'source-cert': { value: 'FILE', help: 'a client certificate for the source, as PEM' },
    'source-key': { value: 'FILE', help: 'the key of that certificate' },
    ...CLUSTER_FLAGS
  },
  parse(args) {
    const source = readSource(args)
    const database = args.integer('db', 0, DATABASE_MAX)
    if (database !== undefined && source?.hasManyDatabases === true)
      args.reject('--db', 'says where the keys go, and would mix all databases; name the one to read: redis://HOST/0')
    for (const name of TLS_FLAGS.filter((each) => args.has(each) && source?.isTls === false))
      args.reject(`--${name}`, 'needs a source with TLS: rediss:// or etcds://')
    const tlsPaths = TLS_FLAGS.map((name, index) => args.texts(name)[0] ?? source?.tlsPaths?.[index])
    if ((tlsPaths[1] === undefined) !== (tlsPaths[2] === undefined))
      args.reject('--source-cert', 'and --source-key are given together')
    return {
      source: source!,
      selection: { database, prefix: args.allBytes('prefix')[0] ?? Buffer.alloc(0) },
      tlsPaths,
      replace: args.has('replace'),
      dryRun: args.has('dry-run'),
      json: args.has('json'),
      ...readCluster(args)
    }
  },
  run: ({ source, selection, tlsPaths, replace, dryRun, json, ...address }, context) =>
    new BackupCommandRunner(context).perform(async (run) => {
      const { stdin } = context.stdio
      const tls = readTls(tlsPaths)
      const cluster = dryRun ? undefined : await run.connect(address)
      // Probes the cluster, so that a wrong address or token fails before the source is read, while it is certain that
      // nothing has changed.
      await cluster?.request({ method: 'GET', path: '/v1/rights', effect: 'read' })
      return reportImport(run, { source: source.name, replace, dryRun, json }, ({ note, ...listeners }) => {
        if (source.name === 'stdin' && stdin.isTTY === true) note('reading lines from the terminal; Ctrl-D ends it')
        const batches = source.read({ ...selection, ...tls, stdin, timeoutMs: address.timeoutMs, note })
        return importKeys(batches, { cluster, replace, ...listeners }, run.progress)
      })
    })
})

/** Parses the import's source argument. No error message quotes it, because it may contain a password. */
function readSource(args: ArgumentReader): Source | undefined {
  const [text = '', ...extra] = args.words
  if (text === '') return args.reject('import', `needs an address, a directory, a file, or - for stdin; ${args.usage}`)
  if (extra.length > 0)
    return args.reject('import', `takes one source; name the node to contact with --url; ${args.usage}`)
  if (looksLikeAddress(text))
    return args.reject('SOURCE', "a source's address begins with redis:// or etcd://, and a node's goes after --url")
  const source = parseSource(text, args.variable(PASSWORD_VARIABLE))
  return typeof source === 'string' ? args.reject('SOURCE', source) : source
}

function readTls(paths: ReadonlyArray<string | undefined>): Pick<SourceOptions, 'ca' | 'certificate'> {
  const [ca, cert, key] = paths.map((path, index) => {
    if (path === undefined) return undefined
    const text = readPemFile(`--${TLS_FLAGS[index]}`, path)
    if (text.includes('-----BEGIN ')) return text
    throw new Error(`the file that --${TLS_FLAGS[index]} names is not PEM`)
  })
  const certificate = cert === undefined || key === undefined ? undefined : { cert, key }
  const error = certificate && validateCertificate(certificate)
  if (error !== undefined) throw new Error(`--source-cert, --source-key: ${error}`)
  return { ca, certificate }
}
