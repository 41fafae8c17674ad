/** The operator's warnings, which do not change the verdict. */
import { TriangleAlert } from 'lucide'
import { Icon } from '../controls/icon.tsx'
import { isEmpty } from '../state/names.ts'
import { status } from '../state/state.ts'
import { printable } from '../text/printable.ts'
import { warningsOf } from '../text/warnings.ts'

export function Warnings() {
  const shown = status.value ? warningsOf(status.value, isEmpty.value) : []
  if (shown.length === 0) return null
  return (
    <ul class="card warnings" aria-label="Warnings">
      {shown.map((text) => (
        <li key={text}>
          <Icon of={TriangleAlert} tone="warn" />
          <p>{printable(text)}</p>
        </li>
      ))}
    </ul>
  )
}
