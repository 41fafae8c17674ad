/** Desktop entries for each platform, including the quoting of special characters. */
import { execFileSync } from 'node:child_process'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { desktopEntryPlan } from '../../src/local/desktop-entry.ts'

const ODD = `/a b/100%/$HOME/"it's"/\\`

function planOf(platform: NodeJS.Platform, command: string[], home = '/u/.cairn') {
  return desktopEntryPlan({ platform, command, home, userHome: '/u', env: {}, icon: '<svg/>' })
}

test('freedesktop: an argument is quoted, escaped as a value, and adds no line', () => {
  const [icon, entry] = planOf('linux', ['/bin/cairn', ODD, 'a\nb']).files
  assert.is(entry?.path, '/u/.local/share/applications/cairn.desktop')
  const lines = entry?.text.split('\n') ?? []
  assert.ok(
    lines.includes(String.raw`Exec=/bin/cairn "/a b/100%%/\\$HOME/\\"it's\\"/\\\\" "a\nb"`),
    entry?.text
  )
  assert.ok(lines.includes(`Icon=${icon?.path}`))
})

test("another data directory does not replace the default one's entry", () => {
  assert.match(planOf('linux', [], '/other').files[1]?.path ?? '', /\/cairn-[\da-f]{6}\.desktop$/)
})

test("macOS: the bundle's script passes its arguments on unchanged", () => {
  const script = planOf('darwin', ['printf', '%s', ODD]).files.find(({ isExecutable }) => isExecutable)
  assert.is(script?.path, '/u/Applications/Cairn.app/Contents/MacOS/cairn')
  if (process.platform !== 'win32') assert.is(`${execFileSync('sh', ['-c', `${script?.text}`])}`, ODD)
})

test('Windows: paths reach PowerShell as variables', () => {
  const { script } = planOf('win32', ['C:\\cairn.exe', '--home', 'C:\\a b\\'])
  assert.is(script?.env.CAIRN_ARGUMENTS, '"--home" "C:\\a b\\\\"')
  assert.not.match(script?.text ?? '', 'C:')
})

test.run()
