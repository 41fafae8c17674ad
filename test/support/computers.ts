/**
 * Personal computers for the first start: each has a home folder, and a node that stays on loopback. A script
 * stands in for systemd, so nothing is installed outside the temporary folder.
 */
import { type ChildProcess, execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { delimiter, join } from 'node:path'
import { createInterface } from 'node:readline'
import { promisify } from 'node:util'
import { readRunning, signalProcess, untilGone } from '@cairn/cli'
import type { Page } from 'playwright-core'
import { COMMAND, cairn, cleanEnv, type Exit, inTempFolder } from '../../packages/cli/test/support/run.ts'
import { reservePort } from '../../packages/node/test/support/ports.ts'
import { button, heading } from './web-ui.ts'

const GONE_MS = 30_000
const DESKTOP_SESSION = new URL('desktop-session.mjs', import.meta.url)
const SETTINGS = 'port = 0\nport-mapping = false\nnotify-desktop = false\n'
/** Starts the unit's command, unless the file `broken` exists. */
const SYSTEMCTL = `#!/bin/sh
test -e "$HOME/broken" && echo 'Failed to connect to bus' >&2 && exit 1
test "$2" = enable || exit 0
$(sed -n 's/^ExecStart=//p' "$HOME/.config/systemd/user/$4") > /dev/null 2>&1 &
`

export interface Computer {
  /** The user's home folder. */
  folder: string
  /** The data directory. */
  home: string
  run(...args: string[]): Promise<Exit>
  /** Runs `cairn open` without a network. Resolves once it has printed the link. */
  firstStart(): Promise<{ url: string; exit: Promise<number> }>
  /** Runs the command of the desktop entry. Resolves with its link. */
  openFromDesktop(): Promise<string>
  /** Ends the node, and waits until it is gone. */
  switchOff(signal?: NodeJS.Signals): Promise<void>
}

export function withComputers(use: (add: (name: string) => Promise<Computer>) => Promise<void>) {
  return inTempFolder(async (root) => {
    const [computers, children]: [Computer[], ChildProcess[]] = [[], []]
    await writeFile(join(root, 'systemctl'), SYSTEMCTL, { mode: 0o755 })
    try {
      await use(async (name) => {
        const computer = await createComputer(root, name, children)
        computers.push(computer)
        return computer
      })
    } finally {
      for (const child of children) if (child.kill('SIGTERM')) await once(child, 'exit')
      await Promise.all(computers.map((computer) => computer.switchOff()))
    }
  })
}

async function createComputer(root: string, name: string, children: ChildProcess[]): Promise<Computer> {
  const folder = join(root, name)
  const home = join(folder, '.cairn')
  await mkdir(home, { recursive: true })
  // A node keeps its port across restarts, which is how its peers find it again.
  await writeFile(join(home, 'cairn.toml'), `listen = ["127.0.0.1:${await reservePort()}"]\n${SETTINGS}`)
  const env = {
    HOME: folder,
    XDG_DATA_HOME: '',
    PATH: `${root}${delimiter}${process.env.PATH}`,
    NODE_OPTIONS: `${process.env.NODE_OPTIONS ?? ''} --import=${DESKTOP_SESSION}`
  }
  return {
    folder,
    home,
    run: (...args) => cairn(args, { env, cwd: folder }),
    async firstStart() {
      const args = [COMMAND, 'open', '--no-browser']
      const child = spawn(process.execPath, args, { env: cleanEnv(env), stdio: ['ignore', 'pipe', 'pipe'] })
      children.push(child)
      const [exit, stderr] = [once(child, 'exit').then(([code]) => code), child.stderr.toArray()]
      for await (const url of createInterface({ input: child.stdout })) return { url, exit }
      throw new Error(`cairn open printed no link: ${(await stderr).join('')}`)
    },
    async openFromDesktop() {
      const entry = await readFile(join(folder, '.local/share/applications/cairn.desktop'), 'utf8')
      const line = `${/^Exec=(.*)/m.exec(entry)?.[1]} --no-browser`
      return (await promisify(execFile)('sh', ['-c', line], { env: cleanEnv(env) })).stdout.trim()
    },
    async switchOff(signal = 'SIGTERM') {
      const pid = (await readRunning(home))?.pid
      if (pid !== undefined && signalProcess(pid, signal) && !(await untilGone(pid, GONE_MS)))
        throw new Error(`the node of ${name} does not stop`)
    }
  }
}

export async function originOf({ home }: Computer): Promise<string> {
  return `${(await readRunning(home))?.url}`
}

/** Reads the phrase off the page. */
export async function writeDownPhrase(page: Page): Promise<string[]> {
  await heading(page, 'Write down your recovery phrase').waitFor()
  return await page.getByRole('list', { name: 'Recovery phrase' }).getByRole('listitem').allTextContents()
}

/** The words that the page asks for, in its order. */
export async function requestedWords(page: Page, words: readonly string[]): Promise<string[]> {
  await heading(page, 'Check your paper').waitFor()
  const labels = await page.getByText(/^Word \d+$/).allTextContents()
  return labels.map((label) => words[Number(label.slice('Word '.length)) - 1] as string)
}

export async function confirmPhrase(page: Page, words: readonly string[]): Promise<void> {
  await button(page, 'I have written it down').click()
  for (const [i, word] of (await requestedWords(page, words)).entries())
    await page.getByRole('textbox').nth(i).fill(word)
}
