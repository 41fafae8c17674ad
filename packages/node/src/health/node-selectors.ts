/** Resolution of the selectors `node:NAME` and `zone:NAME` in what-if queries. */
import { CairnError, DATA_LIMITS, type Member, type PeerId } from '@cairn/core'

/** An id may be shortened, but must still name a single node. */
const ID_CHARS_MIN = 8

/**
 * @throws BAD_REQUEST for a text of another form or for several nodes, NOT_FOUND if there is no such node,
 * TOO_LARGE for more nodes than fit a message
 */
export function selectNodes(texts: readonly string[], all: readonly Member[]): PeerId[] {
  const lost = new Set<PeerId>()
  for (const text of texts) {
    const [kind, name] = [text.slice(0, 5), text.slice(5)]
    const matches = kind === 'zone:' ? inZone(name, all) : kind === 'node:' ? [named(name, all)] : undefined
    if (matches === undefined) {
      throw new CairnError('BAD_REQUEST', `${text} is neither a node nor a zone`, {
        hint: 'use node:NAME, node:ID or zone:ZONE; cairn peers lists them'
      })
    }
    for (const { id } of matches) lost.add(id)
  }
  if (lost.size > DATA_LIMITS.lossMembers) {
    throw new CairnError('TOO_LARGE', `cannot check the loss of ${lost.size} nodes at once`, {
      hint: `name at most ${DATA_LIMITS.lossMembers}`
    })
  }
  return [...lost]
}

function inZone(zone: string, all: readonly Member[]): Member[] {
  const matches = all.filter((member) => member.zone === zone)
  if (matches.length === 0) throw unknown(`no node is in zone ${zone}`)
  return matches
}

/** Whether the text is the node's name, or the beginning of its id. */
export function isCalled({ id, name }: Pick<Member, 'id' | 'name'>, text: string): boolean {
  return name === text || (text.length >= ID_CHARS_MIN && id.startsWith(text))
}

function named(name: string, all: readonly Member[]): Member {
  const matches = all.filter((member) => isCalled(member, name))
  const [one] = matches
  if (one === undefined) throw unknown(`no node is called ${name}`)
  if (matches.length > 1) {
    throw new CairnError('BAD_REQUEST', `${matches.length} nodes are called ${name}`, {
      hint: 'name it by its id: cairn peers'
    })
  }
  return one
}

function unknown(message: string): CairnError {
  return new CairnError('NOT_FOUND', message, { hint: 'cairn peers lists the nodes and their zones' })
}
