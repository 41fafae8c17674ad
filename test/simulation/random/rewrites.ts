/**
 * `backup rewrite`. However it ends, each state keeps its title, its other files and its number of copies.
 */
import type { DocumentState } from '../oracle/document-states.ts'
import { Violation } from '../oracle/violation.ts'
import { tryCommand } from './commands.ts'
import { isPurged, listStates, PURGED } from './documents.ts'
import { isEverybodyOn } from './run.ts'
import { DOCUMENTS } from './steps.ts'
import { guarded } from './user-folder.ts'
import { mustSucceed, type Writer } from './write.ts'

const COMMAND = `backup rewrite ${DOCUMENTS} --exclude /${PURGED}`

export async function rewriteDocuments(writer: Writer): Promise<void> {
  const { run, host, label } = writer
  const { oracle, documents } = run
  if (run.splitOff !== undefined || documents.states.length === 0) return
  const affected = documents.states.filter(({ content }) => Object.keys(content.files).some(isPurged))
  const isIntact = documents.states.every((state) => documents.isOwed(state))
  const copiesBefore = new Map(
    documents.states.map((state) => [state, oracle.claimedCopiesOf(state.content)])
  )
  await guarded(host, `${COMMAND} --dry-run`, () => tryCommand(host, `${COMMAND} --dry-run`))

  documents.beginRewrite(isPurged)
  oracle.beginUpload({ label, content: { files: {} } })
  const { exit, stderr } = await guarded(host, COMMAND, () => tryCommand(host, `${COMMAND} --yes`))
  const isSound = affected.length > 0 && isIntact && mustSucceed(run) && isEverybodyOn(run)
  // A fault can lose a block, but cannot make it malformed.
  if (exit !== 0 && (isSound || stderr.includes('BAD_DAG')))
    throw new Violation('a sound network is available', `${DOCUMENTS} cannot be rewritten: ${stderr}`)

  const listed = (await listStates(host)) ?? []
  const rootsOf = ({ title }: DocumentState) =>
    listed.flatMap(({ name, root }) => (name === title ? root : []))
  const replaced = documents.states.filter((state) =>
    rootsOf(state).some((root) => root !== state.content.root)
  )
  if (exit === 0) documents.purge = 'left out'
  for (const state of exit === 0 && isEverybodyOn(run) ? affected : replaced)
    documents.recordRewritten(state, isPurged)
  for (const state of documents.states) {
    const [root, ...others] = rootsOf(state)
    if (root === undefined || others.length > 0) continue
    documents.relist(state, root, { isInDoubt: exit !== 0, isRecordReplicated: isEverybodyOn(run) })
    if (!replaced.includes(state)) continue
    oracle.track(label, root)
    const copies = oracle.claimedCopiesOf(state.content)
    if (copies < copiesBefore.get(state)!) {
      const evidence = `${state.title} had ${copiesBefore.get(state)} copies, and now has ${copies}`
      throw new Violation('a replacement is as well copied', evidence)
    }
  }
}
