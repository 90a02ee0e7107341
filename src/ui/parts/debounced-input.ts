import { useEffect, useRef, useState } from 'preact/hooks'

const TYPING_MS = 250

/**
 * Debounces a text input: `take` gets the text once the user pauses typing. If `shown` changes for another reason, it
 * replaces the text.
 */
export function useDebouncedInput(
  shown: string,
  means: (text: string) => string,
  take: (text: string) => void
): { value: string; onChange: (text: string) => void } {
  const [text, setText] = useState(shown)
  const latest = useRef({ take, taken: shown })
  latest.current.take = take
  useEffect(() => {
    if (shown !== latest.current.taken) setText((latest.current.taken = shown))
  }, [shown])
  useEffect(() => {
    if (means(text) === shown) return undefined
    const timer = setTimeout(() => {
      latest.current.taken = means(text)
      latest.current.take(text)
    }, TYPING_MS)
    return () => {
      clearTimeout(timer)
    }
  }, [text])
  return { value: text, onChange: setText }
}
