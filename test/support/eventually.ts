/** Polling for a condition. */
export { eventually, SLOW_POLL_MS } from '../../packages/node/test/support/polling.ts'
