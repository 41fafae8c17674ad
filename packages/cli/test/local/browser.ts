/** The sign-in link reaches the user's browser, and no other user of the machine. */
import { execFile } from 'node:child_process'
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { startBrowser } from '../../src/local/browser.ts'
import { until } from '../../src/local/processes.ts'
import { inTempFolder } from '../support/run.ts'

const LINK = 'http://127.0.0.1:7401/#sign-in=secret'
const NOBODY = 65_534

/** Runs the work with a desktop whose `xdg-open` and `osascript` are this shell script. */
async function withOpener(folder: string, script: string, work: () => Promise<void>): Promise<void> {
  for (const command of ['xdg-open', 'osascript'])
    await writeFile(join(folder, command), `#!/bin/sh\n${script}\n`, { mode: 0o755 })
  const { PATH, DISPLAY } = process.env
  Object.assign(process.env, { PATH: `${folder}:${PATH}`, DISPLAY: ':0' })
  try {
    await work()
  } finally {
    Object.assign(process.env, { PATH, DISPLAY })
    if (DISPLAY === undefined) delete process.env.DISPLAY
  }
}

test("the browser's arguments have no secret, and only their user is redirected to the link", async () => {
  if (process.platform !== 'linux' || process.getuid?.() !== 0)
    return console.log('SKIPPED: needs root on Linux')
  await inTempFolder(async (folder) => {
    const file = join(folder, 'arguments')
    await withOpener(folder, `echo "$@" > ${file}.new; mv ${file}.new ${file}`, async () => {
      const started = startBrowser(LINK, AbortSignal.timeout(60_000))
      const url =
        `${await until(() => readFile(file, 'utf8').catch(() => undefined), { limitMs: 30_000 })}`.trim()
      assert.not.match(url, 'secret')
      const answerTo = async (uid: number) =>
        (await promisify(execFile)('curl', ['-q', '-si', '--noproxy', '*', url], { uid, cwd: '/' })).stdout
      const refusal = await answerTo(NOBODY)
      assert.match(refusal, /^HTTP\/1.1 403/)
      assert.not.match(refusal, 'secret')
      assert.match(await answerTo(0), `location: ${LINK}`)
      assert.ok(await started)
    })
  })
})

test('on macOS the link is the input of the opener, and none of its arguments', async () => {
  const { platform } = process
  if (platform === 'win32') return console.log('SKIPPED: needs a shell')
  await inTempFolder(async (folder) => {
    const file = join(folder, 'call')
    await withOpener(folder, `{ echo "$@"; cat; } > ${file}.new; mv ${file}.new ${file}`, async () => {
      Object.defineProperty(process, 'platform', { value: 'darwin' })
      const started = startBrowser(LINK, AbortSignal.timeout(60_000))
      Object.defineProperty(process, 'platform', { value: platform })
      assert.ok(await started)
      const call = await until(() => readFile(file, 'utf8').catch(() => undefined), { limitMs: 30_000 })
      assert.is(call, `-\nopen location "${LINK}"\n`)
    })
  })
})

test('an opener that fails ends the wait for the browser', async () => {
  if (process.platform !== 'linux') return console.log('SKIPPED: needs Linux')
  await inTempFolder((folder) =>
    withOpener(folder, 'exit 3', async () =>
      assert.not.ok(await startBrowser(LINK, AbortSignal.timeout(60_000)))
    )
  )
})

test.run()
