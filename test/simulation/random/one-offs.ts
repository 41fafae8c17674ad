/** Data that one step stores under a name or key of its own: with a lifetime, or by a schedule. */
import { createRandom } from '../machine/random.ts'
import type { Content } from '../oracle/census.ts'
import { Violation } from '../oracle/violation.ts'
import { DAY, SECOND } from '../scenario/simulate.ts'
import { tryCommand } from './commands.ts'
import { editFolder, promisedBy, send } from './folders.ts'
import { rowsOf } from './json-rows.ts'
import { putObject, withMd5 } from './objects.ts'
import { isEverybodyOn } from './run.ts'
import { BUCKET, EXPIRING_PREFIX, LIFETIME_DAYS, type OneOffWork } from './steps.ts'
import { updateFolder } from './update-folder.ts'
import { attempt, mustSucceed, type Writer, wordOf } from './write.ts'

const OBJECT_BYTES = 2_000
const LIFECYCLE =
  '<LifecycleConfiguration><Rule><Status>Enabled</Status>' +
  `<Filter><Prefix>${EXPIRING_PREFIX}</Prefix></Filter>` +
  `<Expiration><Days>${LIFETIME_DAYS}</Days></Expiration></Rule></LifecycleConfiguration>`
/** The node notices a new schedule and runs it within this time. */
const FIRST_RUN_MS = 20 * SECOND

export function playOneOffWork(writer: Writer, { type }: OneOffWork): Promise<void> {
  return { 'put-expiring': putExpiring, 's3-expiring': putExpiringObject, schedule }[type](writer)
}

function createFolder(writer: Writer, name: string): Content {
  const { run, host, label } = writer
  const content = { files: editFolder(writer, name, 'none'), isEncrypted: run.network.encrypts }
  updateFolder(host, `/${name}`, content.files)
  run.oracle.beginUpload({ label, content })
  return content
}

async function putExpiring(writer: Writer): Promise<void> {
  const { run, label } = writer
  const { oracle } = run
  const name = wordOf(writer)
  const content = createFolder(writer, name)
  const expiresMs = oracle.endOfLifetime(LIFETIME_DAYS * DAY)
  run.expiringNames.add(name)
  const outcome = await send(writer, `put /${name} --name ${name} --lifetime ${LIFETIME_DAYS}d`, content)
  const promised = promisedBy(outcome, run.network.replicas)
  if (promised === undefined) return
  oracle.checkUpload(name, { label, content }, promised)
  const record = { isRecordReplicated: isEverybodyOn(run) }
  oracle.nameStates.acknowledge(name, label, content, record).expiresMs = expiresMs
}

/** The rule must spare this object until it is old enough, and all others for ever. */
async function putExpiringObject(writer: Writer): Promise<void> {
  const { run, host, label } = writer
  const target = `${BUCKET}/${EXPIRING_PREFIX}${wordOf(writer)}`
  run.oracle.limitLifetime(target, LIFETIME_DAYS * DAY)
  await attempt(run, host.s3('PUT', `/${BUCKET}?lifecycle`, withMd5(LIFECYCLE)))
  await putObject(writer, target, createRandom(label).bytes(OBJECT_BYTES))
}

/** The schedule stays, so the node repeats the backup after each jump, beside whatever else happens then. */
async function schedule(writer: Writer): Promise<void> {
  const { run, host, label } = writer
  const name = wordOf(writer)
  const content = createFolder(writer, name)
  run.schedules.set(name, host)
  const encryption = content.isEncrypted ? '--encrypt' : '--no-encrypt'
  await tryCommand(host, `backup schedule /${name} --name ${name} --every 1d ${encryption}`)
  await run.sim.sleep(FIRST_RUN_MS)
  const { stdout } = await tryCommand(host, `backup ls ${name} --json`)
  const state = rowsOf<{ name: string; root?: string }>(stdout).find(({ root }) => root !== undefined)
  if (state === undefined && mustSucceed(run))
    throw new Violation('a sound network is available', `the scheduled backup ${name} has not run`)
  if (state === undefined) return
  content.root = state.root
  run.oracle.checkUpload(name, { label, content }, 1)
  const retained = {
    type: 'backup state',
    label,
    name,
    title: state.name,
    source: state.name,
    content
  } as const
  run.oracle.ledger.add(retained, { isRecordReplicated: isEverybodyOn(run) })
}
