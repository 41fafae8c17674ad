/**
 * Removes the dependency of Node's Linux binary on libatomic, which minimal systems lack. Node imports a
 * single function from it, with which V8 updates the 8-byte heads of its free lists. That function is linked
 * into the binary as machine code, so the build needs no compiler, also for another architecture.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { openElf } from './elf.ts'

const LIBRARY = 'libatomic.so.1'
/** `bool (size_t size, void *object, void *expected, void *desired, int successOrder, int failureOrder)` */
const SYMBOL = '__atomic_compare_exchange'
/** The version of Node in which every call, on both architectures, has the size 8. */
const CHECKED_VERSION = '26.15.1'

/** Both are sequentially consistent, which satisfies every order, and trap for any other size. */
const X64 = [
  '4883ff08', //   cmp $8, %rdi
  '7514', //       jne other
  '488b02', //     mov (%rdx), %rax
  '488b09', //     mov (%rcx), %rcx
  'f0480fb10e', // lock cmpxchg %rcx, (%rsi)
  '7403', //       je done
  '488902', //     mov %rax, (%rdx)
  '0f94c0', //     done: sete %al
  'c3', //         ret
  '0f0b' //        other: ud2
]
/** ARMv8.0, as in a Raspberry Pi 4, has no compare-and-swap instruction. */
const ARM64 = [
  'f100201f', // cmp x0, #8
  '540001c1', // b.ne other
  'f9400044', // ldr x4, [x2]
  'f9400063', // ldr x3, [x3]
  'c85ffc25', // again: ldaxr x5, [x1]
  'eb0400bf', // cmp x5, x4
  '540000c1', // b.ne differs
  'c806fc23', // stlxr w6, x3, [x1]
  '35ffff86', // cbnz w6, again
  'd5033bbf', // dmb ish
  '52800020', // mov w0, #1
  'd65f03c0', // ret
  'f9000045', // differs: str x5, [x2]
  '52800000', // mov w0, #0
  'd65f03c0', // ret
  'd4200000' //  other: brk #0
]
/** By `e_machine`. */
const CODE: Readonly<Record<number, Buffer>> = {
  62: Buffer.from(X64.join(''), 'hex'),
  183: Buffer.from(ARM64.join(''), 'hex').swap32()
}

/** Changes the binary in place. @throws Error unless it is one that was checked */
export function dropLibatomic(path: string, nodeVersion: string): void {
  if (nodeVersion !== CHECKED_VERSION) {
    throw new Error(
      `Node ${nodeVersion} may call ${SYMBOL} with other sizes than 8. Check its first argument with ` +
        `objdump -d NODE | grep -B 12 '<${SYMBOL}@plt>', and update CHECKED_VERSION`
    )
  }
  const file = readFileSync(path)
  const elf = openElf(file)
  const [code, imports] = [CODE[elf.machine], elf.importsFrom(LIBRARY).join(', ')]
  if (code === undefined || imports !== SYMBOL)
    throw new Error(`there is no replacement of ${imports} for the ELF machine ${elf.machine}`)
  elf.define(SYMBOL, code)
  elf.dropLibrary(LIBRARY)
  writeFileSync(path, file)
}
