/** Campaigns: tests that play a fixed sample in CI, and everything in `npm run test:release`. */
export { sampleOf } from '../../packages/simulator/test/support/seeds.ts'
