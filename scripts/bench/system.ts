/** The interface between the comparison and a storage system. The drivers are in `systems/`. */
import type { Daemons } from './daemons.ts'
import type { Endpoint } from './s3-client.ts'

export interface System {
  name: string
  /** The deployment, and what an acknowledged write guarantees in it. */
  acknowledgement: string
  /** @throws Error with the code ENOENT if the system is not installed */
  version(): Promise<string>
  /** Starts three nodes with an empty bucket. */
  startS3(directory: string, daemons: Daemons): Promise<Endpoint>
}

/** A machine on which a server or client runs. */
export interface Host {
  address: string
  /** The command that runs a program there. */
  command(program: string, args: readonly string[]): [string, readonly string[]]
}

/** The first dotted version number in a program's output. */
export const versionIn = (output: string): string => /\d+\.\d+(?:\.\d+)?/.exec(output)?.[0] ?? output
