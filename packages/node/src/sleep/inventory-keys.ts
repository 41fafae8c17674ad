/** The keys of the inventory table, in hexadecimal. */
import type { Source } from '@cairn/core'

const digits = (value: number, count: number): string => value.toString(16).padStart(count, '0')

export const HEAD_KEY = '00'
export const slotKey = (slot: number): string => `01${digits(slot, 4)}`
export const batchKey = ({ number }: Source, sequence: number): string =>
  `02${digits(number, 8)}${digits(sequence, 12)}`
export const checksumsKey = (row: number): string => `03${digits(row, 2)}`
