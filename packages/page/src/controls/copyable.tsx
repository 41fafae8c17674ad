/** A read-only field with a button that copies its text. */
import { Check, Copy } from 'lucide'
import { useEffect, useRef, useState } from 'preact/hooks'
import { ActionButton } from './menu.tsx'

export function Copyable({ label, text, rows = 1 }: { label: string; text: string; rows?: number }) {
  const field = useRef<HTMLTextAreaElement>(null)
  const [isCopied, setCopied] = useState(false)
  const select = (): void => {
    field.current?.select()
    field.current?.scrollTo(0, 0)
  }
  useEffect(() => field.current?.focus(), [])
  const run = (): void => {
    select()
    // Browsers offer the newer clipboard API only over HTTPS and on localhost.
    setCopied(document.execCommand('copy'))
  }
  return (
    <>
      <label>
        {label}
        <textarea
          ref={field}
          readOnly
          rows={rows}
          wrap={rows === 1 ? 'off' : 'soft'}
          value={text}
          onFocus={select}
        />
      </label>
      <div class="buttons">
        <ActionButton
          class="primary"
          action={{ label: isCopied ? 'Copied' : 'Copy', icon: isCopied ? Check : Copy, run }}
        />
      </div>
    </>
  )
}
