import type { WithToken } from '../asking/ask-node.js'
import { Follower } from '../top/follower.js'
import { frameOf } from '../top/frame.js'
import { Screen } from '../top/screen.js'

/**
 * `gokeydb top`. If stdout is no terminal, it prints one frame. Otherwise it resolves when the user quits, and the
 * caller has to end the process.
 * @throws {Error} if the node does not answer at first, or refuses
 */
export async function runTop(url: string, presented: WithToken): Promise<void> {
  const follower = new Follower(url, presented)
  await follower.look()
  if (!process.stdout.isTTY || process.env['TERM'] === 'dumb') {
    process.stdout.write(
      frameOf(follower.picture, { columns: Infinity, rows: Infinity })
        .map(({ text }) => `${text}\n`)
        .join('')
    )
    return
  }
  let quit = (): void => {}
  const hasQuit = new Promise<void>((resolve) => {
    quit = resolve
  })
  const screen = new Screen((size) => frameOf(follower.picture, size), quit)
  try {
    await Promise.race([hasQuit, follower.follow(screen.draw)])
  } finally {
    screen.leave()
  }
}
