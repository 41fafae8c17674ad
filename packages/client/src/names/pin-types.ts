/** Types of the client API for pins. */
import type { CID } from 'multiformats/cid'
import type { List } from '../nodes/list.ts'
import type { Pin, Signalled } from '../nodes/types.ts'
import type { RefOptions } from './ref-types.ts'

export interface PinOptions {
  /**
   * The pin's label. Empty selects the unlabelled pin. The default is the label by which the content was
   * given, or else the unlabelled pin, or else the only one.
   */
  name?: string
  /** Encrypts the pin's label. The default for encrypted content. */
  hide?: boolean
  replicas?: number
  /** Lifetime, ms. 0 is unlimited. */
  lifetimeMs?: number
  /** Fails with NOT_FOUND instead of creating the pin. */
  mustExist?: boolean
  signal?: AbortSignal | undefined
}

/** A pin with its label decrypted. `hiddenAs` is the encrypted form that nodes see. */
export type OpenedPin = Pin & { hiddenAs?: string }

/** A pin must meet every condition that is given. */
export interface PinListOptions extends RefOptions {
  /** Only the pins of this root. */
  cid?: CID | string
  /** Only pins with this label, or with one of these. `photos/` equals `photos`. */
  name?: string | readonly string[]
  /** Only backup states, replaced versions and the pins of forks. */
  automatic?: boolean
  /** Only the automatic pins of this name. */
  versionsOf?: string
}

/** A root, or a root with the options of its pin. */
export type PinToAdd = CID | string | ({ root: CID | string } & Omit<PinOptions, 'signal'>)

/** A root for its unlabelled pin, or a root with a label, such as a listed pin. */
export type PinToRemove = CID | string | { root: CID | string; name?: string | undefined }

export interface Pins {
  /**
   * Lists the pins of `owner`, page by page and in no particular order. By default those of a private
   * network, or else of this client's nodes.
   */
  list(options?: PinListOptions): List<OpenedPin>
  /** Pins content that is already stored, or changes its pin. @throws NO_PROVIDER, TOO_FEW_REPLICAS */
  add(cid: CID | string, options?: PinOptions): Promise<Pin>
  /**
   * Removes a pin. Each label (`name`) is a separate pin. The default is the unlabelled pin, or else the only
   * one.
   * @throws NOT_FOUND, BAD_REQUEST if several labelled pins exist and neither `name` nor `all` is given
   */
  rm(cid: CID | string, which?: { name?: string; all?: boolean }): Promise<void>
  /**
   * Like `add` for each item, several at a time. Resolves with their number. It stops at the first failure,
   * and can be repeated.
   */
  addAll(pins: Iterable<PinToAdd> | AsyncIterable<PinToAdd>, options?: Signalled): Promise<number>
  /**
   * Removes exactly these pins, several at a time, and resolves with the number that existed. It stops at the
   * first failure, and can be repeated.
   */
  rmAll(pins: Iterable<PinToRemove> | AsyncIterable<PinToRemove>, options?: Signalled): Promise<number>
}
