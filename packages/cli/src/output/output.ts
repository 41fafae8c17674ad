/**
 * Command output: data goes to stdout, messages and progress to stderr. With `--json`, stdout has one JSON
 * object per line, errors included. Nothing else writes to either stream.
 */
import { styleText } from 'node:util'
import { bytesIn, toHex } from '@cairn/core'
import { createBackgroundLog, isFileIn } from './background-log.ts'
import { fitted } from './format.ts'
import type { LogFile } from './log-file.ts'
import { withTime } from './log-time.ts'
import { type LiveLine, liveLine } from './progress.ts'

/** The version in every JSON line, so that scripts can detect a change of shape. */
export const JSON_VERSION = 1

type Style = 'bold' | 'dim' | 'red' | 'green' | 'yellow' | 'cyan'

export interface Streams {
  stdin: NodeJS.ReadStream
  stdout: NodeJS.WriteStream
  stderr: NodeJS.WriteStream
}

export interface Output {
  readonly json: boolean
  readonly quiet: boolean
  readonly streams: Streams
  readonly live: LiveLine
  /** The terminal's width. Undefined if stdout is not a terminal. */
  readonly columns: number | undefined
  /** Makes the commands in a text act on the same node and names as this one. All messages use it. */
  advice(text: string): string
  /** Prints a result to stdout, as JSON or as text. */
  result(value: object, text: () => string): void
  /** Prints a result whose text is prose, and may advise commands. */
  report(value: object, text: () => string): void
  /**
   * Prints a table once all rows are known, or streams JSON lines. A narrow terminal drops the `spare`
   * columns. Returns the number of items.
   */
  list<T extends object>(
    items: Iterable<T> | AsyncIterable<T>,
    titles: readonly string[],
    rowOf: (item: T) => readonly string[],
    optionalColumns?: readonly string[]
  ): Promise<number>
  /** An informational message on stderr. Suppressed by `--json` and `-q`. */
  info(text: string): void
  /** A warning on stderr, shown even with `-q`. With `--json` it is a line `{"warning": …}`. */
  warn(text: string): void
  /** The same output for what happens while a node runs: its messages begin with their time. */
  timed(): Output
  /** Writes raw content. Resolves when more may be written. */
  bytes(chunk: Uint8Array): Promise<void>
  /**
   * From now on, lines for the log file, or for another file on the disk of `folder`, do not block.
   * @returns a function that waits for them, and ends this mode
   */
  logInBackground(folder: string): () => Promise<void>
  style(style: Style, text: string): string
  /** Like `style` for stderr, which may be a terminal when stdout is not. */
  prose(style: Style, text: string): string
}

export interface OutputOptions {
  json: boolean
  quiet: boolean
  color: boolean
  advice?: Output['advice']
  /** Replaces stdout and stderr. */
  logFile?: LogFile | undefined
}

/** A table needs all its rows for its widths, so a longer list is printed as several. */
export const TABLE_ROWS_MAX = 10_000

export function createOutput(standard: Streams, options: OutputOptions): Output {
  const { json, quiet, color, advice = (text) => text, logFile } = options
  const file = logFile?.stream as NodeJS.WriteStream | undefined
  const streams = file === undefined ? standard : { ...standard, stdout: file, stderr: file }
  const { stdout, stderr } = streams
  const live = liveLine(stderr, stderr.isTTY === true && !json && !quiet && process.env.TERM !== 'dumb')
  const paint = (stream: NodeJS.WriteStream, style: Style, text: string): string =>
    color && wantsColour(stream) ? styleText(style, text, { validateStream: false }) : text
  const columns = stdout.isTTY === true && stdout.columns > 0 ? stdout.columns : undefined
  const log = logFile?.background ?? createBackgroundLog()
  const logFiles = new Map<NodeJS.WriteStream, number>()
  const print = (stream: NodeJS.WriteStream, line: string): void => {
    const fd = logFiles.get(stream)
    if (fd === undefined) stream.write(`${line}\n`)
    else log.write(fd, `${line}\n`)
  }
  const result: Output['result'] = (value, text) => {
    live.clear()
    print(stdout, json ? JSON.stringify({ v: JSON_VERSION, ...value }, plain) : text())
  }
  const messages = (format: (text: string) => string): Pick<Output, 'info' | 'warn'> => ({
    info(text) {
      if (json || quiet) return
      live.clear()
      print(stderr, format(advice(text)))
    },
    warn(text) {
      live.clear()
      const line = json
        ? JSON.stringify({ v: JSON_VERSION, warning: advice(text) })
        : format(`${paint(stderr, 'yellow', 'warning:')} ${advice(text)}`)
      print(stderr, line)
    }
  })
  const output: Output = {
    json,
    quiet,
    streams,
    live,
    columns,
    advice,
    result,
    report: (value, text) => result(value, () => advice(text())),
    async list(items, titles, rowOf, optionalColumns = []) {
      const rows: (readonly string[])[] = []
      const printTable = () =>
        result({}, () => fitted(titles, rows.splice(0), { room: columns, spare: optionalColumns }))
      let listed = 0
      for await (const item of items) {
        listed++
        if (rows.length === TABLE_ROWS_MAX) printTable()
        if (json) result(item, () => '')
        else rows.push(rowOf(item))
      }
      if (!json) printTable()
      return listed
    },
    ...messages((text) => text),
    timed: () => (logFile === undefined ? { ...output, ...messages(withTime) } : output),
    logInBackground(folder) {
      for (const stream of [stdout, stderr]) {
        const { fd } = stream as { fd?: number }
        if (fd !== undefined && (stream === file || isFileIn(fd, folder))) logFiles.set(stream, fd)
      }
      return () => log.flushed().then(() => logFiles.clear())
    },
    bytes: (chunk) =>
      new Promise((resolve, reject) => {
        stdout.write(chunk, (error) => (error ? reject(error) : resolve()))
      }),
    style: (style, text) => paint(stdout, style, text),
    prose: (style, text) => paint(stderr, style, text)
  }
  return output
}

/** https://no-color.org and FORCE_COLOR, then whether it is a terminal. */
function wantsColour(stream: NodeJS.WriteStream): boolean {
  const { NO_COLOR, FORCE_COLOR, TERM } = process.env
  if (NO_COLOR !== undefined && NO_COLOR !== '') return false
  if (FORCE_COLOR !== undefined && FORCE_COLOR !== '0' && FORCE_COLOR !== '') return true
  return stream.isTTY === true && TERM !== 'dumb'
}

/** JSON replacer: CIDs become strings instead of links, and bytes become hexadecimal. */
function plain(_key: string, value: unknown): unknown {
  if (ArrayBuffer.isView(value)) return toHex(bytesIn(value) as Uint8Array)
  return typeof value === 'object' && value !== null && '/' in value ? value['/'] : value
}
