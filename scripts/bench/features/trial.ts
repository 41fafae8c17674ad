/** The interface between the benchmark of features and its drivers. A trial is one input on one system. */

export interface InputKind {
  title: string
  /** The content by relative path, which is empty for a single file. @param scale the share of it */
  read(scale: number): Promise<Map<string, Buffer>>
}

export interface Input {
  kind: InputKind
  /** Unique, and valid as a name or a key. */
  name: string
  /** The parent of `path`, and of the folders of its trials. */
  folder: string
  /** The file or folder on disk. */
  path: string
  files: ReadonlyMap<string, Buffer>
}

export interface Trial {
  input: Input
  /** Empty, and for this trial alone. */
  folder: string
  /** Times one operation, once all servers are idle. */
  time<T>(operation: string, work: () => Promise<T>): Promise<T>
}

/** Stores the input and reads it back. @throws Error if the copy differs */
export type Driver = (trial: Trial) => Promise<void>

export type FeatureName =
  | 'cli'
  | 'backup'
  | 'library-files'
  | 'library-values'
  | 'library-bucket'
  | 'http-values'
  | 'http-bucket'
  | 's3'
  | 'web'

export interface Feature {
  name: FeatureName
  title: string
  inputs: readonly InputKind[]
  /** A backup reads young files again, so its inputs must first be as old as most of a daily backup's. */
  needsOldFiles?: boolean
}

export type Drivers = Partial<Record<FeatureName, Driver>>
