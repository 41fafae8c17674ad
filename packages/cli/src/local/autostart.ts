/**
 * Service definitions for systemd, launchd and Task Scheduler: the file to write and the commands to run.
 * Pure: this module performs no I/O.
 */
import { posix, win32 } from 'node:path'

export interface AutostartPlan {
  /** The path and text of the service file. */
  path: string
  text: string
  /** True if an existing service file uses the same data directory. */
  isSameHome(text: string): boolean
  /** Windows reads task files only in UTF-16. */
  encoding: 'utf8' | 'utf16le'
  /** Unloads an earlier installation, on systems that cannot replace one. Fails if there is none. */
  before?: string[]
  install: string[][]
  remove: string[][]
  /** Exits with 0 while the service is active; launchd and Windows also do while it is only registered. */
  status: string[]
  /** The service's program and arguments. */
  command: readonly string[]
  /** Where the node's log is: a file, or the command that shows it. */
  log: string
  /** A path that exists only if this init system is running. */
  needs?: string
  /** A manual step that remains for the user. */
  manualStep?: string
}

export interface AutostartRequest {
  platform: NodeJS.Platform
  /** The service name, unique per node on a machine. */
  name: string
  /** The program and its arguments, of which the last two are `--home` and its value. */
  command: readonly string[]
  /** The log file, on systems that keep no log of a service's output. */
  log: string
  /** The user who installs the service. Root's service starts at boot. */
  user: { name: string; id: number; home: string }
  /** The user as whom root's service runs. Default: root. */
  runAs?: string | undefined
}

/** Undefined on unsupported platforms. */
export function autostartPlan(request: AutostartRequest): AutostartPlan | undefined {
  if (request.platform === 'linux') return systemd(request)
  if (request.platform === 'darwin') return launchd(request)
  return request.platform === 'win32' ? taskScheduler(request) : undefined
}

/**
 * systemd.service(5): a system unit for root, otherwise a user unit, which needs lingering to run without a
 * login.
 */
function systemd({ name, command, user, runAs }: AutostartRequest): AutostartPlan {
  const isRoot = user.id === 0
  const folder = isRoot ? '/etc/systemd/system' : posix.join(user.home, '.config/systemd/user')
  const systemctl = ['systemctl', ...(isRoot ? [] : ['--user'])]
  const unit = `${name}.service`
  const ofHome = command.slice(-2).map(quoteForUnit).join(' ')
  const text = `[Unit]
Description=Cairn node
Wants=network-online.target
After=network-online.target time-sync.target

[Service]
${runAs === undefined ? '' : `User=${runAs}\n`}ExecStart=${command.map(quoteForUnit).join(' ')}
Restart=on-failure
RestartSec=5
# Only the node gets SIGTERM, so that the command after a backup can finish.
KillMode=mixed
TimeoutStopSec=30
LimitNOFILE=65536

[Install]
WantedBy=${isRoot ? 'multi-user.target' : 'default.target'}
`
  return {
    path: posix.join(folder, unit),
    command,
    log: `journalctl ${isRoot ? '--unit' : '--user-unit'} ${name}`,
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
    ...(isRoot ? {} : { manualStep: `To keep it running after logout: loginctl enable-linger ${user.name}` })
  }
}

/** Quotes a word per systemd.service(5), "Command lines", and escapes specifiers and variables. */
function quoteForUnit(argument: string): string {
  const text = argument
    .replaceAll('\\', '\\\\')
    .replaceAll('"', '\\"')
    .replaceAll('%', '%%')
    .replaceAll('$', '$$$$')
  return /^[\w./:=@+,%-]+$/.test(text) ? text : `"${text}"`
}

function withLogFile({ command, log }: AutostartRequest): string[] {
  return command.toSpliced(-2, 0, '--log-file', log)
}

/** Apple's TN3179: since macOS 15, agents need consent for the local network, and daemons do not. */
const AGENT_LIMITS =
  'The node starts when you log in. Since macOS 15 it reaches nodes on the local network only if you allow ' +
  'that in System Settings > Privacy & Security > Local Network.\n' +
  'To start it at boot and without that limit, remove this service, and install it again with sudo.'

/**
 * launchd.plist(5): root's daemon starts at boot, a user's agent at login. Only an interactive job has its
 * CPU and I/O unthrottled. Fatal errors of Node go to stderr, so that is the log file too.
 */
function launchd(request: AutostartRequest): AutostartPlan {
  const { name, log, user, runAs } = request
  const command = withLogFile(request)
  const isRoot = user.id === 0
  const label = `store.cairn.${name}`
  const folder = isRoot ? '/Library/LaunchDaemons' : posix.join(user.home, 'Library/LaunchAgents')
  const path = posix.join(folder, `${label}.plist`)
  const domain = isRoot ? 'system' : `gui/${user.id}`
  const argv = command.map((argument) => `    <string>${escaped(argument)}</string>`)
  const account = runAs === undefined ? '' : `\n  <key>UserName</key>\n  <string>${escaped(runAs)}</string>`
  const text = `<?xml version="1.0" encoding="UTF-8"?>
<!DOCTYPE plist PUBLIC "-//Apple//DTD PLIST 1.0//EN" "http://www.apple.com/DTDs/PropertyList-1.0.dtd">
<plist version="1.0">
<dict>
  <key>Label</key>
  <string>${escaped(label)}</string>${account}
  <key>ProgramArguments</key>
  <array>
${argv.join('\n')}
  </array>
  <key>StandardErrorPath</key>
  <string>${escaped(log)}</string>
  <key>ProcessType</key>
  <string>Interactive</string>
  <key>ExitTimeOut</key>
  <integer>30</integer>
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
    log,
    text,
    isSameHome: (other) => other.includes(argv.slice(-2).join('\n')),
    encoding: 'utf8',
    before: ['launchctl', 'bootout', `${domain}/${label}`],
    install: [['launchctl', 'bootstrap', domain, path]],
    remove: [['launchctl', 'bootout', `${domain}/${label}`]],
    status: ['launchctl', 'print', `${domain}/${label}`],
    ...(isRoot ? {} : { manualStep: AGENT_LIMITS })
  }
}

/** A boot-time task that runs as this user without storing their password. */
function taskScheduler(request: AutostartRequest): AutostartPlan {
  const { name, log, user } = request
  const command = withLogFile(request)
  const [program = '', ...rest] = command
  const path = win32.join(user.home, 'AppData', 'Local', 'cairn', `${name}.xml`)
  const argv = rest.map((argument) => escaped(quoteForWindows(argument)))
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
    <Exec><Command>${escaped(program)}</Command><Arguments>${argv.join(' ')}</Arguments></Exec>
  </Actions>
</Task>
`
  return {
    path,
    command,
    log,
    text,
    isSameHome: (other) => other.includes(argv.slice(-2).join(' ')),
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
    manualStep: 'Creating a boot-time task requires an administrator prompt.'
  }
}

/** Quotes a word for CommandLineToArgvW. */
export function quoteForWindows(argument: string): string {
  return `"${argument.replace(/(\\*)"/g, '$1$1\\"').replace(/\\+$/, '$&$&')}"`
}

function escaped(text: string): string {
  return text
    .replaceAll('&', '&amp;')
    .replaceAll('<', '&lt;')
    .replaceAll('>', '&gt;')
    .replaceAll('"', '&quot;')
}
