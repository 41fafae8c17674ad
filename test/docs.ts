/** Runs the commands of the README, or of the pages whose paths contain one of the arguments. */
// limit: 600 s
// beside others
import { suite } from 'uvu'
import { allPages, runPage } from './support/docs.ts'

const docs = suite('docs')
const [, , ...asked] = process.argv

for (const page of await allPages()) {
  const isAsked = asked.length === 0 ? page === 'README.md' : asked.some((part) => page.includes(part))
  if (isAsked) docs(`${page} runs as shown`, () => runPage(page))
}

docs.run()
