/**
 * How each system starts a node when the machine starts: what is written where, and which of the system's own
 * commands do the rest. Only texts are made here.
 */
import { posix, win32 } from 'node:path'

export interface AutostartPlan {
  /** The file that tells the system to start the node, and what is in it. */
  path: string
  text: string
  /** Whether this text of such a file starts the node of the same home. */
  isSameHome(text: string): boolean
  /** Windows reads task files in UTF-16 alone. */
  encoding: 'utf8' | 'utf16le'
  /** Ends what was installed before, where the system takes nothing in its place. It fails if nothing was. */
  before?: string[]
  install: string[][]
  remove: string[][]
  /** Exits with 0 while it runs. */
  status: string[]
  /** The program that runs then, and its arguments. */
  command: readonly string[]
  /** A path that exists on machines where all this works. */
  needs?: string
  /** What the person must do as well. */
  note?: string
}

export interface AutostartRequest {
  platform: NodeJS.Platform
  /** What the system calls it. Each node of a machine has another name. */
  name: string
  /** The program and its arguments, of which the last two are `--home` and its value. */
  command: readonly string[]
  user: { name: string; id: number; home: string }
}

/** Undefined for a system that has none of the three. */
export function autostartPlan(asked: AutostartRequest): AutostartPlan | undefined {
  if (asked.platform === 'linux') return systemd(asked)
  if (asked.platform === 'darwin') return launchd(asked)
  return asked.platform === 'win32' ? taskScheduler(asked) : undefined
}

/** systemd.service(5): root's for all, else the user's own, which needs leave to run without a login. */
function systemd({ name, command, user }: AutostartRequest): AutostartPlan {
  const isRoot = user.id === 0
  const folder = isRoot ? '/etc/systemd/system' : posix.join(user.home, '.config/systemd/user')
  const systemctl = ['systemctl', ...(isRoot ? [] : ['--user'])]
  const unit = `${name}.service`
  const ofHome = command.slice(-2).map(unitWord).join(' ')
  const text = `[Unit]
Description=Cairn node
Wants=network-online.target
After=network-online.target

[Service]
ExecStart=${command.map(unitWord).join(' ')}
Restart=on-failure
RestartSec=5
TimeoutStopSec=30
LimitNOFILE=65536

[Install]
WantedBy=${isRoot ? 'multi-user.target' : 'default.target'}
`
  return {
    path: posix.join(folder, unit),
    command,
    needs: '/run/systemd/system', // sd_booted(3)
    text,
    isSameHome: (other) => other.replaceAll('\n', ' ').includes(`${ofHome} `),
    encoding: 'utf8',
    install: [
      [...systemctl, 'daemon-reload'],
      [...systemctl, 'enable', '--now', unit]
    ],
    remove: [[...systemctl, 'disable', '--now', unit]],
    status: [...systemctl, 'is-active', '--quiet', unit],
    ...(isRoot
      ? {}
      : { note: `so that it runs while nobody is logged in: loginctl enable-linger ${user.name}` })
  }
}

/** systemd.service(5), "Command lines", and specifiers and variables taken as text. */
function unitWord(word: string): string {
  const text = word
    .replaceAll('\\', '\\\\')
    .replaceAll('"', '\\"')
    .replaceAll('%', '%%')
    .replaceAll('$', '$$$$')
  return /^[\w./:=@+,%-]+$/.test(text) ? text : `"${text}"`
}

/** launchd.plist(5): root's starts with the machine, a user's with their login. */
function launchd({ name, command, user }: AutostartRequest): AutostartPlan {
  const isRoot = user.id === 0
  const label = `store.cairn.${name}`
  const folder = isRoot ? '/Library/LaunchDaemons' : posix.join(user.home, 'Library/LaunchAgents')
  const path = posix.join(folder, `${label}.plist`)
  const domain = isRoot ? 'system' : `gui/${user.id}`
  const words = command.map((word) => `    <string>${escaped(word)}</string>`)
  const text = `<?xml version="1.0" encoding="UTF-8"?>
<!DOCTYPE plist PUBLIC "-//Apple//DTD PLIST 1.0//EN" "http://www.apple.com/DTDs/PropertyList-1.0.dtd">
<plist version="1.0">
<dict>
  <key>Label</key>
  <string>${escaped(label)}</string>
  <key>ProgramArguments</key>
  <array>
${words.join('\n')}
  </array>
  <key>RunAtLoad</key>
  <true/>
  <key>KeepAlive</key>
  <dict>
    <key>SuccessfulExit</key>
    <false/>
  </dict>
</dict>
</plist>
`
  return {
    path,
    command,
    text,
    isSameHome: (other) => other.includes(words.slice(-2).join('\n')),
    encoding: 'utf8',
    before: ['launchctl', 'bootout', `${domain}/${label}`],
    install: [['launchctl', 'bootstrap', domain, path]],
    remove: [['launchctl', 'bootout', `${domain}/${label}`]],
    status: ['launchctl', 'print', `${domain}/${label}`],
    ...(isRoot ? {} : { note: 'it starts when you log in; with sudo, when the machine starts' })
  }
}

/** A task that runs as this user without their password, from the machine's start on. */
function taskScheduler({ name, command, user }: AutostartRequest): AutostartPlan {
  const [program = '', ...rest] = command
  const path = win32.join(user.home, 'AppData', 'Local', 'cairn', `${name}.xml`)
  const words = rest.map((word) => escaped(`"${word.replace(/(\\*)"/g, '$1$1\\"').replace(/\\+$/, '$&$&')}"`))
  const text = `\uFEFF<?xml version="1.0" encoding="UTF-16"?>
<Task version="1.2" xmlns="http://schemas.microsoft.com/windows/2004/02/mit/task">
  <Triggers><BootTrigger /></Triggers>
  <Principals>
    <Principal id="Author"><UserId>${escaped(user.name)}</UserId><LogonType>S4U</LogonType></Principal>
  </Principals>
  <Settings>
    <DisallowStartIfOnBatteries>false</DisallowStartIfOnBatteries>
    <StopIfGoingOnBatteries>false</StopIfGoingOnBatteries>
    <ExecutionTimeLimit>PT0S</ExecutionTimeLimit>
    <RestartOnFailure><Interval>PT1M</Interval><Count>255</Count></RestartOnFailure>
    <Priority>5</Priority>
  </Settings>
  <Actions Context="Author">
    <Exec><Command>${escaped(program)}</Command><Arguments>${words.join(' ')}</Arguments></Exec>
  </Actions>
</Task>
`
  return {
    path,
    command,
    text,
    isSameHome: (other) => other.includes(words.slice(-2).join(' ')),
    encoding: 'utf16le',
    install: [
      ['schtasks', '/Create', '/F', '/TN', name, '/XML', path],
      ['schtasks', '/Run', '/TN', name]
    ],
    remove: [
      ['schtasks', '/End', '/TN', name],
      ['schtasks', '/Delete', '/F', '/TN', name]
    ],
    status: ['schtasks', '/Query', '/TN', name],
    note: 'a task that starts with the machine is made from a prompt that runs as administrator'
  }
}

function escaped(text: string): string {
  return text
    .replaceAll('&', '&amp;')
    .replaceAll('<', '&lt;')
    .replaceAll('>', '&gt;')
    .replaceAll('"', '&quot;')
}
