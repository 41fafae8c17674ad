/** Prints the daily traffic of idle homes and their relay. */
import { flagsOf } from './flags.ts'
import { dailyIdleBytes } from './idle-traffic.ts'

const bytesByNode = await dailyIdleBytes(flagsOf({ homes: 2, minutes: 10, relayed: false }))
console.log('| node | sent and received per day |\n| --- | --- |')
for (const [name, bytes] of bytesByNode) console.log(`| ${name} | ${Math.round(bytes / 1e6)} MB |`)
