/** Lazy proxy for the trash API, to keep the browser bundle small. */

import type { Trash } from './upload/trash.ts'
import type { TrashDependencies } from './upload/trash-roots.ts'

export function lazyTrash(deps: TrashDependencies): Trash {
  const load = async () => (await import('./upload/trash.ts')).createTrash(deps)
  return {
    delete: async (...args) => (await load()).delete(...args),
    retainFiles: async (...args) => (await load()).retainFiles(...args),
    retainRoots: async (...args) => (await load()).retainRoots(...args),
    move: async (...args) => (await load()).move(...args),
    remove: async (...args) => (await load()).remove(...args),
    list: async (...args) => (await load()).list(...args),
    restore: async (...args) => (await load()).restore(...args),
    purge: async (...args) => (await load()).purge(...args)
  }
}
