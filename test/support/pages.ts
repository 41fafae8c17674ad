/**
 * Parser for the manual's examples: commands with output (`console` blocks, where `…` matches anything),
 * commands that must exit with 0 (`sh`), and programs. HTML comments give setup commands (`before:`),
 * required tools (`needs:`), and the reason to skip the next block or the page (`not run:`, `page not run:`).
 */

export type Step = { line: number } & (
  | {
      type: 'command'
      /** Each prompt, `one$` and `two$`, is a machine with its own data directory. */
      machine: string
      command: string
      shown: string | undefined
    }
  | { type: 'program'; name: string; isNamed: boolean; text: string }
)

const COMMENT = /^<!-- (before|needs|not run|page not run): ?([\s\S]*?)-->$/gm
const FENCE = /^```(\w*)\n([\s\S]*?)^```$/gm
const PROMPT = /^(\w*)\$ (.*)$/
const COMMAND = /^(\w*\$|cairn|docker|node|npm|npx|[A-Z_]+=\d+ node) /m

/** Thrown for commands in a block without a language, which would never be run. */
export class Unmarked extends Error {}

export function stepsOf(page: string): Step[] {
  const lineAt = (index: number): number => page.slice(0, index).split('\n').length
  const found: { index: number; steps: Step[] }[] = []
  const skipped: number[] = []
  for (const { index, 1: kind, 2: text = '' } of page.matchAll(COMMENT)) {
    if (text.trim() === '') throw new Error(`line ${lineAt(index)}: the comment gives no reason`)
    if (kind === 'page not run') return []
    if (kind === 'not run') skipped.push(index)
    if (kind === 'before') {
      const commands = text.trim().split('\n')
      const steps = commands.map((command) => commandAt(lineAt(index), '', command, undefined))
      found.push({ index, steps })
    }
  }
  for (const { index, 1: kind = '', 2: text = '' } of page.matchAll(FENCE)) {
    const since = skipped.findLast((at) => at < index)
    if (since !== undefined && !page.slice(since, index).includes('\n```')) continue
    found.push({ index, steps: blockOf(kind, text, lineAt(index) + 1) })
  }
  return found.sort((a, b) => a.index - b.index).flatMap(({ steps }) => steps)
}

function blockOf(kind: string, text: string, line: number): Step[] {
  if (kind === 'console') return commandsOf(text, line)
  if (kind === 'sh') return scriptOf(text, line)
  if (kind === 'ts' || kind === 'python') {
    const named = /^\/\/ (\S+\.ts)$/m.exec(text)?.[1]
    const name = named ?? (kind === 'ts' ? 'program.ts' : 'program.py')
    return [{ type: 'program', line, name, isNamed: named !== undefined, text }]
  }
  if (kind === '' && COMMAND.test(text)) throw new Unmarked(`line ${line}: say that it is console or sh`)
  return []
}

/** One command per line, without its comment. A trailing backslash continues the line. */
function scriptOf(text: string, first: number): Step[] {
  const lines = text.replace(/ +#.*$/gm, '').split('\n')
  const steps: Step[] = []
  for (let i = 0, full = ''; i < lines.length; i++) {
    full += lines[i]
    if (full.endsWith('\\')) {
      full = full.slice(0, -1)
      continue
    }
    if (full !== '') steps.push(commandAt(first + i, '', full, undefined))
    full = ''
  }
  return steps
}

/** The external tools that a page needs. */
export function toolsOf(page: string): string[] {
  return [...page.matchAll(COMMENT)].flatMap(([, kind, text = '']) => {
    return kind === 'needs' ? text.trim().split(/[\s,]+/) : []
  })
}

function commandAt(line: number, machine: string, command: string, shown: string | undefined): Step {
  return { type: 'command', line, machine, command, shown }
}

function commandsOf(text: string, first: number): Step[] {
  const steps: { line: number; machine: string; command: string; shown: string[] }[] = []
  for (const [i, line] of text.split('\n').entries()) {
    const [, machine = '', command] = PROMPT.exec(line) ?? []
    if (command !== undefined) steps.push({ line: first + i, machine, command, shown: [] })
    else steps.at(-1)?.shown.push(line)
  }
  return steps.map(({ line, machine, command, shown }) => {
    const output = shown.join('\n').trim()
    return commandAt(line, machine, command, output === '' ? undefined : output)
  })
}

/** Values that vary between runs, with their placeholders. */
const VARIES: readonly (readonly [RegExp, string])[] = [
  [/\bbaf[a-z2-7]*(?:…|\b)/g, 'CID'],
  [/\b12D3KooW\w*…?/g, 'PEER'],
  [/\b[a-z]{3,9}-[a-z]{2,9}\b/g, 'NODE'],
  [/\b\d{4}-\d\d-\d\d(?:T[\d:.]+Z)?/g, 'DAY'],
  [/\b\d\d:\d\d:\d\d(?:\.\d+)?/g, 'CLOCK'],
  [/\b\d[\d.,]* (?:ms|s|min|h|d)(?![\w])/g, 'TIME'],
  [/\b\d[\d.,]* [kMGT]?B(?:\/s)?(?![\w])/g, 'SIZE']
]

function plain(text: string): string {
  const lines = text.split('\n').map((line) => line.trim().replace(/\s+/g, ' '))
  return VARIES.reduce((all, [what, word]) => all.replace(what, word), lines.join('\n').trim())
}

/** Compares output with the page, where `…` matches anything. */
export function isAsShown(shown: string, printed: string): boolean {
  const parts = plain(shown).split('…')
  const pattern = parts.map((part) => part.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&')).join('[\\s\\S]*')
  return new RegExp(`^${pattern}$`).test(plain(printed))
}
