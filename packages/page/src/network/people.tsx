/** The space that each person offers and uses in a network of friends. */
import { quotaText } from '@cairn/core'
import { personName, personUsageText } from '@cairn/core/internal'
import { status } from '../state/state.ts'

export function People() {
  const { people, quota } = status.value ?? {}
  if (people === undefined || quota === undefined) return null
  return (
    <section class="card" aria-labelledby="people">
      <div class="toolbar">
        <h2 id="people">People</h2>
        <span class="soft small">Your quota: {quotaText(quota)}</span>
      </div>
      <ul class="machines">
        {people.map((person) => (
          <li key={person.nodes[0]?.id}>
            <strong>{personName(person)}</strong>
            <div>
              <progress
                aria-label={`Space used by ${personName(person)}`}
                value={person.usedBytes ?? 0}
                max={person.offeredBytes}
              />
              <p class="soft small">{personUsageText(person)}</p>
            </div>
          </li>
        ))}
      </ul>
    </section>
  )
}
