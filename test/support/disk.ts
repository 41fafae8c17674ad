/**
 * Power failure simulation: ext4 on a loop device is shut down without flushing its journal, then mounted
 * again. Unsynced data is lost.
 */
import { execFileSync, spawnSync } from 'node:child_process'
import { mkdirSync } from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

/** File system size: the store's capacity, the journal and some headroom. */
const DISK_BYTES = 128 * 1024 * 1024
/** EXT4_IOC_SHUTDOWN with EXT4_GOING_FLAGS_NOLOGFLUSH, which discards everything not yet on disk. */
const SHUTDOWN = 'my $f = pack("L", 2); open(F, "<", $ARGV[0]) or die; ioctl(F, 0x8004587d, $f) or die "$!"'

/** Set in the process that has a private mount namespace. */
const OWN_MOUNTS = 'CAIRN_TEST_OWN_MOUNTS'

/** A private file system whose power can be cut. */
export class Disk {
  readonly path: string
  readonly #image: string

  constructor(directory: string, bytes: number) {
    this.path = join(directory, 'mnt')
    this.#image = join(directory, 'disk.img')
    mkdirSync(this.path)
    run('truncate', '-s', String(bytes), this.#image)
    run('mkfs.ext4', '-q', '-F', this.#image)
    this.mount()
  }

  mount(): void {
    // The default commit every five seconds would persist unsynced data.
    run('mount', '-o', 'loop,commit=600', this.#image, this.path)
  }

  cut(): void {
    run('perl', '-e', SHUTDOWN, this.path)
  }

  unmount(): void {
    run('umount', this.path)
  }

  /** Unmounts lazily, even with open files. For cleanup after a test. */
  drop(): void {
    try {
      run('umount', '-l', this.path)
    } catch {
      // Not mounted: the test failed between two mounts.
    }
  }
}

export function run(command: string, ...args: string[]): void {
  execFileSync(command, args, { stdio: ['ignore', 'ignore', 'pipe'] })
}

/** Runs `work` on a temporary disk. */
export async function onDisk(work: (disk: Disk) => Promise<void>, bytes = DISK_BYTES): Promise<void> {
  const directory = await mkdtemp(join(tmpdir(), 'cairn-power-'))
  const disk = new Disk(directory, bytes)
  try {
    await work(disk)
  } finally {
    disk.drop()
    await rm(directory, { recursive: true })
  }
}

export function canMount(): boolean {
  try {
    run('unshare', '-m', 'true')
    run(
      'sh',
      '-c',
      'for tool in mkfs.ext4 perl strace; do command -v $tool || exit 1; done; ' +
        'test -e /dev/loop-control && test "$(id -u)" = 0'
    )
    return true
  } catch {
    return false
  }
}

/**
 * Re-executes the test file in a private mount namespace and exits with its result. With shared mounts,
 * another process's namespace could keep the shut-down file system alive.
 */
export function ownMounts(testUrl: string): void {
  if (!canMount() || process.env[OWN_MOUNTS] !== undefined) return
  const script = [fileURLToPath(testUrl), ...process.argv.slice(2)]
  const again = [process.execPath, ...process.execArgv, ...script]
  const env = { ...process.env, [OWN_MOUNTS]: 'yes' }
  process.exit(spawnSync('unshare', ['-m', ...again], { stdio: 'inherit', env }).status ?? 1)
}
