/** Encrypted names in a status, as their owner typed them. */
import { HIDDEN_PREFIX, type Safety } from '@cairn/blocks'
import { refNameArgument, toRefName } from '@cairn/core'
import type { DecryptName, Named } from './encrypted-names.ts'

/** An encrypted name within a sentence. */
const HIDDEN_NAME = new RegExp(`${HIDDEN_PREFIX}[\\w-]+`, 'g')

/** Spells out encrypted names in the sentences of a status. Each problem's `name` stays as nodes see it. */
export async function withPlainNames<T extends Safety>(status: T, decryptName: DecryptName): Promise<T> {
  let { reason } = status
  for (const name of new Set(reason.match(HIDDEN_NAME))) {
    const { name: title } = await decryptName<Named>({ name })
    reason = reason.replaceAll(name, () => title)
  }
  if (status.nameProblems === undefined) return { ...status, reason }
  const nameProblems = []
  for (const problem of status.nameProblems) {
    const { name: title, hiddenAs } = await decryptName<Named>({ name: problem.name })
    if (hiddenAs === undefined) {
      nameProblems.push(problem)
      continue
    }
    const withPlainArgument = (text: string): string =>
      text.replaceAll(refNameArgument(hiddenAs), () => refNameArgument(toRefName(title)))
    const command = withPlainArgument(problem.command)
    const message = withPlainArgument(problem.message).replace(problem.title, () => title)
    nameProblems.push({ ...problem, title, command, message })
  }
  return { ...status, reason, nameProblems }
}
