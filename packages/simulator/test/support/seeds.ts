/** Seed selection for tests: `CAIRN_SEEDS=1000` for the first thousand, `CAIRN_SEEDS=17-17` for one. */

/** The first and last seed from the environment; by default the first `count` seeds. */
export function seedsOr(count: number): [first: number, last: number] {
  const [first = 1, last] = (process.env.CAIRN_SEEDS ?? `${count}`).split('-').map(Number)
  return last === undefined ? [1, first] : [first, last]
}
