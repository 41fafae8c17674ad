/** The requests that the `pins` benchmark times. Each fails unless its answer is right. */
import { randomBytes, randomInt } from 'node:crypto'
import type { Client } from '@cairn/client'
import { type Base, putPin } from './base.ts'
import type { RunningNode } from './cluster.ts'
import { filledTitle } from './filled-pins.ts'

const PAGE_PINS = 100
const CLIENTS = 16

const putNewPin = (client: Client): Promise<string> => putPin(client, randomBytes(8).toHex())

/** @param index counts the requests of this kind */
export type Request = (index: number) => Promise<unknown>

/** @param filled the number of filled pins */
export function createRequests({ client, url, token }: RunningNode, { samples }: Base, filled: number) {
  const expect = (found: number, wanted: number): void => {
    if (found !== wanted) throw new Error(`a listing has ${found} pins instead of ${wanted}`)
  }
  const sample = (index: number): string => samples[index % samples.length] as string
  return {
    put: () => putNewPin(client),
    async byCid(index) {
      expect((await client.pins.list({ cid: sample(index) })).length, 1)
    },
    async byTitle() {
      expect((await client.pins.list({ name: filledTitle(randomInt(filled)) })).length, 1)
    },
    async page() {
      // In the lower half of the ids, so that a full page follows.
      const after = randomInt(8) + randomBytes(32).toHex().slice(1)
      const headers = { authorization: `Bearer ${token}` }
      const response = await fetch(`${url}/v1/pins?limit=${PAGE_PINS}&after=${after}`, { headers })
      if (!response.ok) throw new Error(`a page has failed: ${await response.text()}`)
      expect((await response.json()).pins.length, PAGE_PINS)
    }
  } satisfies Record<string, Request>
}

/** Makes `count` requests from concurrent clients, and returns their results. */
export async function concurrently<T>(count: number, request: (index: number) => Promise<T>): Promise<T[]> {
  const results: T[] = []
  let next = 0
  const work = async (): Promise<void> => {
    while (next < count) results.push(await request(next++))
  }
  await Promise.all(Array.from({ length: CLIENTS }, work))
  return results
}

/** Returns the roots of new pins. */
export function putPins(client: Client, count: number): Promise<string[]> {
  return concurrently(count, () => putNewPin(client))
}
