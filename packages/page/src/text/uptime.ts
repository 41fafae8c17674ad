/** The strip that shows when a machine was on: its runs of equal hours, and the same in words. */
import { counted, UPTIME_STEP_MS, UPTIME_SYMBOLS } from '@cairn/core'
import { day } from './times.ts'

export interface Run {
  state: keyof typeof UPTIME_SYMBOLS
  /** In hours from the start. */
  from: number
  length: number
}

const STATES = {
  [UPTIME_SYMBOLS.on]: 'on',
  [UPTIME_SYMBOLS.off]: 'off',
  [UPTIME_SYMBOLS.unknown]: 'unknown'
} as const

export function runsOf(hours: string): Run[] {
  return [...hours.matchAll(/([?01])\1*/g)].map(({ 0: run, 1: symbol, index: from }) => {
    return { state: STATES[symbol as keyof typeof STATES], from, length: run.length }
  })
}

/** The hours at which a day begins, in the browser's time zone. */
export function midnights(startMs: number, hours: number): number[] {
  const all = Array.from({ length: hours }, (_, hour) => hour)
  return all.filter((hour) => new Date(startMs + hour * UPTIME_STEP_MS).getHours() === 0)
}

/** `seen in 31 hours on 9 days, off for 200 hours, unknown for 105 hours` */
export function uptimeText(startMs: number, hours: string): string {
  const hoursOf = (symbol: string) => [...hours].flatMap((one, hour) => (one === symbol ? [hour] : []))
  const on = hoursOf(UPTIME_SYMBOLS.on)
  const days = new Set(on.map((hour) => day(startMs + hour * UPTIME_STEP_MS)))
  const others = (['off', 'unknown'] as const).flatMap((state) => {
    const { length } = hoursOf(UPTIME_SYMBOLS[state])
    return length === 0 ? [] : [`${state} for ${counted(length, 'hour')}`]
  })
  const seen = `seen in ${counted(on.length, 'hour')} on ${counted(days.size, 'day')}`
  return [on.length === 0 ? 'never seen' : seen, ...others].join(', ')
}
