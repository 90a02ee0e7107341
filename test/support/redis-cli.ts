import { spawn } from 'node:child_process'

/**
 * Runs redis-cli against a port on loopback, and returns what it printed.
 * @throws {Error} if it got an error reply or no connection
 */
export function redisCli(port: number, words: readonly string[], input = ''): Promise<string> {
  return new Promise((resolve, reject) => {
    const child = spawn('redis-cli', ['-e', '-p', String(port), ...words])
    let out = ''
    for (const stream of [child.stdout, child.stderr])
      stream.setEncoding('utf8').on('data', (text: string) => {
        out += text
      })
    child.stdin
      .on('error', (error) => {
        out += `${error.message}\n`
      })
      .end(input)
    child.on('error', reject)
    child.on('close', (code) => {
      if (code === 0) resolve(out.trim())
      else reject(new Error(`redis-cli -p ${port} ${words.join(' ')} failed: ${out.trim().slice(-500)}`))
    })
  })
}
