/** This node's seat, quota and lease in a public network. */
import { quotaText, seatText } from '@cairn/core'
import { status } from '../state/state.ts'
import { duration } from '../text/times.ts'

export function Standing() {
  const { seat, quota, leaseMs } = status.value ?? {}
  if (seat === undefined || quota === undefined) return null
  return (
    <section class="card padded">
      <h2>Your quota</h2>
      <progress aria-label="Use of your quota" value={quota.usedBytes ?? 0} max={quota.bytes} />
      <p>{quotaText(quota)}.</p>
      <p class="soft small">
        {seatText(seat, duration).replace(/^./, (first) => first.toUpperCase())}.
        {leaseMs !== undefined &&
          ` Your data expires after this node has been offline for ${duration(leaseMs)}.`}
      </p>
    </section>
  )
}
