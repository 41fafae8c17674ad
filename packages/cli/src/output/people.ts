/** The space that each person offers and uses in a network of friends, for `status` and `usage`. */
import { type PersonUsage, personName, personUsageText } from '@cairn/core'
import { safe } from './format.ts'

export function peopleLines(people: readonly PersonUsage[] = []): string[] {
  return people.map((person) => `${safe(personName(person))}: ${personUsageText(person)}`)
}
