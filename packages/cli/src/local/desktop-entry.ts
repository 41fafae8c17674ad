/** The entry in the system's list of applications that opens Cairn, and starts the node if it is stopped. */
import { hash } from 'node:crypto'
import { chmod, mkdir, writeFile } from 'node:fs/promises'
import { homedir } from 'node:os'
import { dirname, posix, win32 } from 'node:path'
import { quoteForWindows } from './autostart.ts'
import { copyRuntime, lastingCommand, refuseTemporaryCopy } from './lasting-command.ts'
import { runProgram } from './run-program.ts'

/** Timeout of PowerShell, ms. Its first start after a boot is slow. */
const SHORTCUT_MS = 60_000

export interface DesktopEntryRequest {
  platform: NodeJS.Platform
  /** The program and its arguments. */
  command: readonly string[]
  /** The data directory. Each has an entry of its own. */
  home: string
  userHome: string
  env: Readonly<Record<string, string | undefined>>
  /** As SVG. */
  icon: string
}

export interface DesktopEntryPlan {
  files: { path: string; text: string; isExecutable?: boolean }[]
  /** A PowerShell script. Paths reach it as variables, never as code. */
  script?: { text: string; env: Record<string, string> }
}

/** @throws CairnError, or the system's error */
export async function installDesktopEntry(home: string, icon: string): Promise<void> {
  refuseTemporaryCopy('a desktop entry', 'install Cairn with npm install --global')
  const { platform, env } = process
  const command = lastingCommand(home, ['open', '--start'])
  const { files, script } = desktopEntryPlan({ platform, command, home, userHome: homedir(), env, icon })
  await copyRuntime(home)
  for (const { path, text, isExecutable } of files) {
    await mkdir(dirname(path), { recursive: true })
    await writeFile(path, text)
    if (isExecutable) await chmod(path, 0o755)
  }
  if (script === undefined) return
  const args = ['-NoProfile', '-Command', script.text]
  await runProgram('powershell.exe', args, { limitMs: SHORTCUT_MS, env: script.env })
}

export function desktopEntryPlan(request: DesktopEntryRequest): DesktopEntryPlan {
  const { platform, home, userHome } = request
  const isDefault = home === (platform === 'win32' ? win32 : posix).join(userHome, '.cairn')
  const title = isDefault ? 'Cairn' : `Cairn-${hash('sha256', home).slice(0, 6)}`
  if (platform === 'darwin') return applicationBundle(request, title)
  return platform === 'win32' ? startMenuShortcut(request, title) : freedesktopEntry(request, title)
}

/** Desktop Entry Specification 1.5. */
function freedesktopEntry({ command, userHome, env, icon }: DesktopEntryRequest, title: string) {
  const data = env.XDG_DATA_HOME || posix.join(userHome, '.local/share')
  const iconPath = posix.join(data, 'icons/hicolor/scalable/apps/cairn.svg')
  const text = `[Desktop Entry]
Type=Application
Name=${title}
Comment=Back up and restore your files
Exec=${escapeValue(command.map(quoteForExec).join(' '))}
Icon=${escapeValue(iconPath)}
Terminal=false
Categories=Utility;Archiving;
`
  const path = posix.join(data, 'applications', `${title.toLowerCase()}.desktop`)
  return {
    files: [
      { path: iconPath, text: icon },
      { path, text }
    ]
  }
}

/** "The Exec key" of the specification. A percent sign would begin a field code. */
function quoteForExec(argument: string): string {
  const text = argument.replace(/["`$\\]/g, '\\$&').replaceAll('%', '%%')
  return /^[\w./:=@+,-]+$/.test(text) ? text : `"${text}"`
}

function escapeValue(text: string): string {
  return text.replaceAll('\\', '\\\\').replaceAll('\n', '\\n').replaceAll('\r', '\\r').replaceAll('\t', '\\t')
}

/** The smallest bundle that Launchpad and Spotlight list. `LSUIElement` keeps it out of the Dock. */
function applicationBundle({ command, userHome }: DesktopEntryRequest, title: string): DesktopEntryPlan {
  const contents = posix.join(userHome, 'Applications', `${title}.app`, 'Contents')
  const plist = `<?xml version="1.0" encoding="UTF-8"?>
<!DOCTYPE plist PUBLIC "-//Apple//DTD PLIST 1.0//EN" "http://www.apple.com/DTDs/PropertyList-1.0.dtd">
<plist version="1.0">
<dict>
  <key>CFBundleIdentifier</key>
  <string>store.cairn.open.${title}</string>
  <key>CFBundleExecutable</key>
  <string>cairn</string>
  <key>CFBundlePackageType</key>
  <string>APPL</string>
  <key>LSUIElement</key>
  <true/>
</dict>
</plist>
`
  const line = command.map((argument) => `'${argument.replaceAll("'", "'\\''")}'`).join(' ')
  return {
    files: [
      { path: posix.join(contents, 'Info.plist'), text: plist },
      { path: posix.join(contents, 'MacOS/cairn'), text: `#!/bin/sh\nexec ${line}\n`, isExecutable: true }
    ]
  }
}

const SHORTCUT_SCRIPT = [
  "$path = Join-Path ([Environment]::GetFolderPath('Programs')) $env:CAIRN_SHORTCUT",
  '$link = (New-Object -ComObject WScript.Shell).CreateShortcut($path)',
  '$link.TargetPath = $env:CAIRN_PROGRAM',
  '$link.Arguments = $env:CAIRN_ARGUMENTS',
  '$link.WindowStyle = 7', // minimised
  '$link.Save()'
].join('; ')

function startMenuShortcut({ command }: DesktopEntryRequest, title: string): DesktopEntryPlan {
  const [program = '', ...args] = command
  const env = {
    CAIRN_SHORTCUT: `${title}.lnk`,
    CAIRN_PROGRAM: program,
    CAIRN_ARGUMENTS: args.map(quoteForWindows).join(' ')
  }
  return { files: [], script: { text: SHORTCUT_SCRIPT, env } }
}
