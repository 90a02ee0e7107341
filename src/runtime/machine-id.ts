import { hash } from 'node:crypto'
import { readFileSync, readlinkSync, statSync } from 'node:fs'
import { hostname } from 'node:os'
import { orElse } from '../base/index.ts'

const BOOT_ID = '/proc/sys/kernel/random/boot_id'

/**
 * A text that the processes of this machine have in common. On Linux it is the kernel's random boot id, which no other
 * machine can guess, with the network namespace, so that a container counts as a machine of its own.
 */
export const machineId = (): string =>
  orElse(hostname(), () => `${readFileSync(BOOT_ID, 'latin1')}${readlinkSync('/proc/self/ns/net')}`)

/** A one-way hash, because the boot id is a secret. Of 1,000 machines, two get the same name once in 2 million times. */
const nameOf = (text: string): string => hash('sha256', `gokeydb machine name 1\n${text}`).slice(0, 10)

/**
 * The public name of this machine, for the placement of replicas (`src/core/placement/ZONES.md`, "Finding the
 * machine"). On Linux it stands for the running kernel, which containers share, and so it changes with a reboot.
 */
export const machineName = (): string =>
  orElse(nameOf(hostname()), () => `${nameOf(readFileSync(BOOT_ID, 'latin1'))}${orElse('', namespaceSuffix)}`)

/**
 * Names the network namespace if it is not that of process 1. In a container it is, as it is on the host.
 * @throws if process 1 is hidden
 */
function namespaceSuffix(): string {
  // Each namespace has its own inodes there, and unlike `/proc/1/ns/net`, they need no privileges.
  const [own, first] = ['self', '1'].map((process) => statSync(`/proc/${process}/net/dev`).ino)
  return own === first ? '' : `/${nameOf(readlinkSync('/proc/self/ns/net')).slice(0, 6)}`
}
