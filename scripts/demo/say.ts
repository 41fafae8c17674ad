/** Console output of the demonstration: numbered steps, measurements and failures. */
import { styleText } from 'node:util'

/** A failed step, with its expected and actual results. */
export class StepFailed extends Error {
  override readonly name = 'StepFailed'
  readonly expected: string
  readonly seen: string
  constructor(expected: string, seen: string) {
    super(`expected ${expected}, saw ${seen}`)
    this.expected = expected
    this.seen = seen
  }
}

export function expect(holds: boolean, expected: string, seen: string): void {
  if (!holds) throw new StepFailed(expected, seen)
}

type Style = Parameters<typeof styleText>[0]

const paint = (style: Style, text: string): string => styleText(style, text, { stream: process.stdout })

export function line(text = ''): void {
  clear()
  process.stdout.write(`${text}\n`)
}

export function heading(text: string): void {
  line(paint('bold', text))
}

export function step(n: number, of: number, text: string): void {
  line()
  line(`${paint('cyan', `${n}/${of}`)}  ${paint('bold', text)}`)
}

/** Prints a detail of the current step. */
export function description(text: string): void {
  line(`     ${text}`)
}

export function held(text: string): void {
  line(`   ${paint('green', '✓')} ${text}`)
}

export function failed({ expected, seen }: StepFailed): void {
  line(`   ${paint('red', '✗')} ${paint('red', 'this step failed')}`)
  description(`expected: ${expected}`)
  description(`seen:     ${seen}`)
}

let isDrawn = false

/** Prints a progress line that the next line overwrites. Does nothing unless stdout is a terminal. */
export function live(text: string): void {
  if (!process.stdout.isTTY) return
  process.stdout.write(`\r\u001b[2K     ${paint('dim', text.slice(0, process.stdout.columns - 6))}`)
  isDrawn = true
}

export function clear(): void {
  if (isDrawn) process.stdout.write('\r\u001b[2K')
  isDrawn = false
}
