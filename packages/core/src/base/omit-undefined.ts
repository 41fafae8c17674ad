/**
 * An object type without its undefined values: code that enumerates keys treats absent and undefined
 * differently.
 */
export type WithoutUndefined<T> = { [K in keyof T as undefined extends T[K] ? never : K]: T[K] } & {
  [K in keyof T as undefined extends T[K] ? K : never]?: Exclude<T[K], undefined>
}

export function omitUndefined<T extends object>(all: T): WithoutUndefined<T> {
  return Object.fromEntries(
    Object.entries(all).filter(([, value]) => value !== undefined)
  ) as WithoutUndefined<T>
}
