/** A draw among choices with unequal chances. */
import type { Random } from '../machine/random.ts'

export type Weighted<T> = readonly (readonly [weight: number, value: T])[]

export function drawFrom<T>(choices: Weighted<T>, random: Random): T {
  let rest = random.fraction() * choices.reduce((sum, [weight]) => sum + weight, 0)
  for (const [weight, value] of choices) {
    rest -= weight
    if (rest < 0) return value
  }
  return choices[0]![1]
}
