/** Runs the commands of the README, or of the pages whose paths contain one of the arguments. */
// limit: 600 s
// beside others
import { suite } from 'uvu'
import { allPages, runPage } from '../support/docs.ts'

const docs = suite('docs')
const [, , ...requested] = process.argv

for (const page of await allPages()) {
  const isRequested =
    requested.length === 0 ? page === 'README.md' : requested.some((part) => page.includes(part))
  if (isRequested) docs(`${page} runs as shown`, () => runPage(page))
}

docs.run()
