/** Alerts as notifications of the desktop. The text travels as an argument or a variable, never as code. */
import { existsSync } from 'node:fs'
import { delimiter, join } from 'node:path'

export interface NotificationCommand {
  program: string
  args: string[]
  env: Record<string, string>
}

const TITLE = 'Cairn'
const APPLE_SCRIPT = `display notification (system attribute "CAIRN_NOTICE") with title "${TITLE}"`
const POWERSHELL_SCRIPT = [
  'Add-Type -AssemblyName System.Windows.Forms',
  '$icon = New-Object System.Windows.Forms.NotifyIcon',
  '$icon.Icon = [System.Drawing.SystemIcons]::Warning',
  '$icon.Visible = $true',
  `$icon.ShowBalloonTip(10000, '${TITLE}', $env:CAIRN_NOTICE, 'Warning')`,
  'Start-Sleep -Seconds 10',
  '$icon.Dispose()'
].join('; ')

type Environment = Readonly<Record<string, string | undefined>>

/** A service of the user's session has its bus, but may have been started before there was a display. */
export function hasDesktop(platform: string = process.platform, env: Environment = process.env): boolean {
  if (platform === 'darwin' || platform === 'win32') return true
  const hasSession = [env.DISPLAY, env.WAYLAND_DISPLAY, env.DBUS_SESSION_BUS_ADDRESS].some(Boolean)
  return hasSession && (env.PATH ?? '').split(delimiter).some((one) => existsSync(join(one, 'notify-send')))
}

export function notificationCommand(text: string, platform: string = process.platform): NotificationCommand {
  const env = { CAIRN_NOTICE: text }
  if (platform === 'darwin') return { program: 'osascript', args: ['-e', APPLE_SCRIPT], env }
  if (platform === 'win32')
    return { program: 'powershell.exe', args: ['-NoProfile', '-Command', POWERSHELL_SCRIPT], env }
  // notify-send reads backslash escapes, and the desktop reads markup.
  const body = text.replace(/[\\&<>]/g, (char) => (char === '\\' ? '\\\\' : `&#${char.charCodeAt(0)};`))
  return { program: 'notify-send', args: ['--app-name', TITLE, '--', TITLE, body], env }
}
