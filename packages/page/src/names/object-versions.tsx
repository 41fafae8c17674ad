/** Dialog with the versions of one object of a bucket. */
import type { ObjectVersion } from '@cairn/blocks'
import { sized } from '@cairn/core'
import { ArchiveRestore, Download, Trash2 } from 'lucide'
import { useAction, useLoaded } from '../controls/action.tsx'
import { Dialog } from '../controls/dialog.tsx'
import { FileIcon, Icon } from '../controls/icon.tsx'
import { RecordRow } from '../controls/records.tsx'
import { download } from '../state/download.ts'
import { entryOfObject } from '../state/listing.ts'
import { entryAt } from '../state/names.ts'
import { versionsOf } from '../state/object-versions.ts'
import { plainSource, treeSource } from '../state/source.ts'
import { connected, reader } from '../state/unlock.ts'
import type { Route } from '../text/route.ts'
import { moment } from '../text/times.ts'
import { restoreVersion, type WritableBucket } from '../writes/restore.ts'
import { inDialog } from './perform.ts'

/** @param bucket undefined if the user may not change it */
export function ObjectVersions({ at, bucket }: { at: Route; bucket: WritableBucket | undefined }) {
  const root = entryAt(at)?.root
  const name = at.path.at(-1) ?? ''
  const { value, failure } = useLoaded(
    async (signal) => root && (await versionsOf(root, at.path.join('/'), signal)),
    [`${root}`]
  )
  const { run, isBusy, status } = useAction()
  const save = async (version: ObjectVersion): Promise<void> => {
    const client = connected(reader)
    const isEncrypted = root !== undefined && (await client.content.isEncrypted(root))
    const source = (isEncrypted ? treeSource : plainSource)(client, version.cid)
    await download(source, [{ ...entryOfObject(name, version), path: [] }])
  }
  const restore = (into: WritableBucket, version: ObjectVersion) => {
    const text = `Restored the version of ${moment(version.modifiedMs)}. The others are still stored.`
    return run(inDialog(restoreVersion(into, version, { shown: value?.all[0], text })))
  }
  return (
    <Dialog title={`Versions of "${name}"`} isWide>
      {failure}
      <ol class="records">
        {value?.all.map((version) => {
          const { versionId, modifiedMs, size, isLatest, deleteMarker } = version
          const isRestorable = bucket !== undefined && !isLatest && !deleteMarker
          return (
            <RecordRow
              key={versionId}
              icon={deleteMarker ? <Icon of={Trash2} /> : <FileIcon name={name} type="file" />}
              title={moment(modifiedMs)}
              badge={isLatest && 'Current'}
              details={[
                deleteMarker ? 'Deleted' : sized(size),
                versionId !== 'null' && `${versionId.slice(0, 12)}…`
              ]}
              isBusy={isBusy}
              actions={[
                isRestorable && {
                  label: 'Restore',
                  icon: ArchiveRestore,
                  run: () => restore(bucket, version)
                },
                size > 0 && { label: 'Download', icon: Download, run: () => run(() => save(version)) }
              ]}
            />
          )
        })}
      </ol>
      {value?.more && <p class="soft">To see older versions, use an S3 client.</p>}
      {status}
    </Dialog>
  )
}
