/** Activity log since the page was opened, newest first. */
import { activity } from '../state/state.ts'
import { clock } from '../text/times.ts'

/** Limit on lines shown. The node's log has the earlier ones. */
const SHOWN_MAX = 30

export function ActivityLog() {
  const lines = activity.value.slice(0, SHOWN_MAX)
  return (
    <section class="card padded story" aria-labelledby="story">
      <h2 id="story">Activity</h2>
      {lines.length === 0 ? (
        <p class="soft">Nothing since you opened this page.</p>
      ) : (
        <div role="log">
          <ol>
            {lines.map(({ atMs, tone, text }) => (
              <li key={`${atMs} ${text}`} class={tone}>
                <time dateTime={new Date(atMs).toISOString()}>{clock(atMs)}</time>
                <span>{text}</span>
              </li>
            ))}
          </ol>
        </div>
      )}
    </section>
  )
}
