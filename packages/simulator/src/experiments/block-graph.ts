/** A synthetic Merkle DAG, and a brute-force mark of it that serves as the collector's oracle. */
import { type BlockKey, type BlockLink, pick, RAW_CODEC, type Random, toHex, toUtf8 } from '@cairn/core'
import { hash256 } from '../engine/hash.ts'

const DAG_PB = 0x70

/** The links of every inner node that was ever made. */
export type BlockGraph = Map<BlockKey, readonly BlockLink[]>

export function leafOf(content: string): BlockLink {
  return { key: `1220${toHex(hash256(toUtf8(content)))}` as BlockKey, codec: RAW_CODEC }
}

export function addNode(graph: BlockGraph, links: readonly BlockLink[]): BlockLink {
  const { key } = leafOf(`node ${links.map((link) => `${link.codec} ${link.key}`)}`)
  graph.set(key, links)
  return { key, codec: DAG_PB }
}

export function linksIn(graph: BlockGraph, { key, codec }: BlockLink): readonly BlockLink[] {
  return codec === RAW_CODEC ? [] : (graph.get(key) as readonly BlockLink[])
}

/** The blocks below these roots, each before its children. The links of `unreadable` nodes are left out. */
export function markBlocks(
  graph: BlockGraph,
  roots: readonly BlockLink[],
  unreadable: ReadonlySet<BlockKey> = new Set()
): Set<BlockKey> {
  const marked = new Set<BlockKey>()
  const followed = new Set(unreadable)
  const visit = (link: BlockLink): void => {
    marked.add(link.key)
    if (link.codec === RAW_CODEC || followed.has(link.key)) return
    followed.add(link.key)
    linksIn(graph, link).forEach(visit)
  }
  roots.forEach(visit)
  return marked
}

/**
 * A tree that differs from `root` along one path. It often reuses a subtree of any earlier tree.
 * @param hasCopies whether a leaf may have the same bytes as an inner node
 */
export function editTree(graph: BlockGraph, root: BlockLink, random: Random, hasCopies: boolean): BlockLink {
  const anyBlock = (): BlockLink => {
    const kind = pick(random, 6)
    if (kind < 2) return leafOf(`${pick(random, 40)}`)
    if (kind < 4) return addNode(graph, Array.from({ length: 1 + pick(random, 3) }, anyBlock))
    const key = [...graph.keys()][pick(random, graph.size)] as BlockKey
    return { key, codec: hasCopies && kind === 5 ? RAW_CODEC : DAG_PB }
  }
  const edit = (node: BlockLink): BlockLink => {
    if (node.codec === RAW_CODEC || pick(random, 12) === 0) return anyBlock()
    const links = [...linksIn(graph, node)]
    const at = pick(random, links.length + 1)
    if (at < links.length && pick(random, 4) === 0) links.splice(at, 1)
    else links[at] = at < links.length ? edit(links[at] as BlockLink) : anyBlock()
    return addNode(graph, links)
  }
  return edit(root)
}
