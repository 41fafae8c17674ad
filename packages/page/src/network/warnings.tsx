/** The list of warnings below the verdict. */
import { incompleteBackups } from '@cairn/core'
import { TriangleAlert } from 'lucide'
import { Icon } from '../controls/icon.tsx'
import { isEmpty, names } from '../state/names.ts'
import { status } from '../state/state.ts'
import { printable } from '../text/printable.ts'
import { unreadText } from '../text/versions.ts'
import { type Warning, warningsOf } from '../text/warnings.ts'

function backupWarnings(): Warning[] {
  const refs = (names.value ?? []).flatMap(({ name, ref }) => (ref === undefined ? [] : [{ ...ref, name }]))
  return incompleteBackups(refs).map(({ name, unread }) => ({
    text: `The backup ${name} is incomplete: ${unreadText(unread)}. For details, run \`cairn backup ls\`.`
  }))
}

export function Warnings({ hasAdvice }: { hasAdvice: boolean }) {
  const all = [...backupWarnings(), ...(status.value ? warningsOf(status.value, isEmpty.value) : [])]
  const shown = all.filter(({ isAdvice }) => hasAdvice || !isAdvice)
  if (shown.length === 0) return null
  return (
    <ul class="card warnings" aria-label="Warnings">
      {shown.map(({ text }) => (
        <li key={text}>
          <Icon of={TriangleAlert} tone="warn" />
          <p>
            {printable(text)
              .split('`')
              .map((part, i) => (i % 2 === 0 ? part : <code key={i}>{part}</code>))}
          </p>
        </li>
      ))}
    </ul>
  )
}
