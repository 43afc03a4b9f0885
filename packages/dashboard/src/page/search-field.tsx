import { useEffect, useRef, useState } from 'preact/hooks'
import { Icon } from './components.tsx'

const DEBOUNCE_MS = 300

/** A search field whose `value` is in the route. It calls `onSearch` once the user pauses, without outer spaces. */
export const SearchField = (props: { value: string; name: string; hint: string; onSearch: (text: string) => void }) => {
  const [text, setText] = useState(props.value)
  const latest = useRef(props)
  latest.current = props
  const searched = useRef(props.value)
  useEffect(() => {
    const wanted = text.trim()
    if (wanted === latest.current.value) return
    const timer = setTimeout(() => {
      searched.current = wanted
      latest.current.onSearch(wanted)
    }, DEBOUNCE_MS)
    return () => clearTimeout(timer)
  }, [text])
  // Follow a link or the back button, but not this field's own search: the user may have typed more since.
  useEffect(() => {
    if (props.value !== searched.current) setText(props.value)
    searched.current = props.value
  }, [props.value])
  return (
    <label class="search">
      <Icon name="search" />
      <input
        type="search"
        value={text}
        placeholder={props.hint}
        aria-label={props.name}
        onInput={(event) => setText(event.currentTarget.value)}
      />
    </label>
  )
}
