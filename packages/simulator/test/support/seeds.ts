/** Seed selection for tests: `CAIRN_SEEDS=1000` for the first thousand, `CAIRN_SEEDS=17-17` for one. */

/** The fixed sample of a campaign, or all of it in `npm run test:release`. */
export function sampleOf<T>(sample: T, all: T): T {
  return process.env.CAIRN_RELEASE === undefined ? sample : all
}

/** The first and last seed from the environment; by default the first `sample` of `all` seeds. */
export function seedsOr(sample: number, all = sample): [first: number, last: number] {
  const [first = 1, last] = (process.env.CAIRN_SEEDS ?? `${sampleOf(sample, all)}`).split('-').map(Number)
  return last === undefined ? [1, first] : [first, last]
}
