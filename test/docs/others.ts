/** Runs the commands of every page that no other docs test covers, including new pages. */
// limit: 600 s
// beside others
import { suite } from 'uvu'
import { allPages, DURABILITY_PAGES, runPage } from '../support/docs.ts'

const docs = suite('other docs')
const elsewhere = ['README.md', ...DURABILITY_PAGES]

for (const page of await allPages())
  if (!elsewhere.includes(page)) docs(`${page} runs as shown`, () => runPage(page))

docs.run()
