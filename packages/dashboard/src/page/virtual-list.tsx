import type { ComponentChildren } from 'preact'
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks'

/**
 * The maximum element height that browsers support. A taller list gets an element of this height, and the scroll
 * position is scaled to the list's full height.
 */
const HEIGHT_MAX = 16_000_000
const OVERSCAN = 4

/** The scroll position of the most recently scrolled list, restored when the user returns to it. */
let lastScroll = { name: '', top: 0 }

export interface VirtualListProps {
  /** Identifies the list, for restoring its scroll position. */
  readonly name: string
  readonly count: number
  readonly rowHeight: number
  /** Called with the range of the visible rows. */
  readonly onRange: (first: number, last: number) => void
  readonly children: (index: number) => ComponentChildren
}

/**
 * A list of any length that renders only the visible rows. It uses ARIA table roles instead of a `<table>`, whose rows
 * cannot be positioned absolutely.
 */
export const VirtualList = ({ name, count, rowHeight, onRange, children }: VirtualListProps) => {
  const box = useRef<HTMLDivElement>(null)
  const [{ top, height }, setView] = useState({ top: 0, height: 600 })
  useLayoutEffect(() => {
    const element = box.current
    if (element === null) return
    if (lastScroll.name === name) element.scrollTop = lastScroll.top
    const measure = () => setView({ top: element.scrollTop, height: element.clientHeight })
    measure()
    const observer = new ResizeObserver(measure)
    observer.observe(element)
    return () => observer.disconnect()
  }, [])
  const fullHeight = count * rowHeight
  const scrollHeight = Math.min(fullHeight, HEIGHT_MAX)
  // The viewport's offset in the full list, which may be taller than the scrolling element.
  const at = scrollHeight <= height ? top : Math.min(top / (scrollHeight - height), 1) * (fullHeight - height)
  const first = Math.max(0, Math.floor(at / rowHeight) - OVERSCAN)
  const last = Math.min(count - 1, Math.ceil((at + height) / rowHeight) + OVERSCAN)
  useEffect(() => {
    if (last >= first) onRange(first, last)
  }, [first, last, onRange])
  const rows = Array.from({ length: Math.max(0, last - first + 1) }, (_, i) => first + i)
  return (
    <div
      class="virtual"
      role="rowgroup"
      ref={box}
      onScroll={({ currentTarget: { scrollTop, clientHeight } }) => {
        lastScroll = { name, top: scrollTop }
        setView({ top: scrollTop, height: clientHeight })
      }}
    >
      <div role="presentation" style={{ height: `${scrollHeight}px` }}>
        {rows.map((index) => (
          <div
            key={index}
            role="row"
            class="virtual-row"
            aria-rowindex={index + 2}
            style={{ height: `${rowHeight}px`, transform: `translateY(${top - at + index * rowHeight}px)` }}
          >
            {children(index)}
          </div>
        ))}
      </div>
    </div>
  )
}
