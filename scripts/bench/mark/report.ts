/** Output of the `mark` benchmark: figures on stdout, and progress on stderr. */
import type { Usage } from './probe.ts'

export function figure(value: number): string {
  const digits = Number.isInteger(value) ? {} : { maximumSignificantDigits: 3 }
  return value.toLocaleString('en', digits)
}

export function duration(ms: number): string {
  if (ms < 120_000) return `${figure(ms / 1_000)} s`
  return ms < 7_200_000 ? `${figure(ms / 60_000)} min` : `${figure(ms / 3_600_000)} h`
}

export function cost({ ms, cpuSeconds }: Usage): string {
  return `${duration(ms)}, CPU ${figure(cpuSeconds)} s`
}

export function memory({ peakMib, anonymousMib }: Usage): string {
  return `${peakMib.toFixed(0)} MiB, or ${anonymousMib.toFixed(0)} without mapped files`
}

export function row(what: string, value: number | string): void {
  console.log(`  ${what.padEnd(66)}${typeof value === 'number' ? figure(value) : value}`)
}

export function progress(text: string): void {
  console.error(`[${(performance.now() / 1_000).toFixed(0).padStart(5)} s] ${text}`)
}
