import type { ComponentChildren } from 'preact'
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks'

/** Browsers cannot make anything higher. A longer list moves faster than the scroll bar. */
const HEIGHT_MAX = 16_000_000
const BESIDE = 4

/** The scroll position of the list that was left last. It is restored when the user comes back to that list. */
let left = { name: '', top: 0 }

export interface VirtualListProps {
  /** Differs for each list. */
  readonly name: string
  readonly count: number
  readonly rowHeight: number
  /** Called with the range of the visible rows. */
  readonly onRange: (first: number, last: number) => void
  readonly children: (index: number) => ComponentChildren
}

/**
 * A list of any length that renders only the visible rows. ARIA roles make it a table, since the rows of a real table
 * cannot be positioned.
 */
export const VirtualList = ({ name, count, rowHeight, onRange, children }: VirtualListProps) => {
  const box = useRef<HTMLDivElement>(null)
  const [{ top, height }, setView] = useState({ top: 0, height: 600 })
  useLayoutEffect(() => {
    const element = box.current
    if (element === null) return
    if (left.name === name) element.scrollTop = left.top
    const measure = () => setView({ top: element.scrollTop, height: element.clientHeight })
    measure()
    const observer = new ResizeObserver(measure)
    observer.observe(element)
    return () => observer.disconnect()
  }, [])
  const whole = count * rowHeight
  const shown = Math.min(whole, HEIGHT_MAX)
  // The offset of the upper edge in the whole list, which may be higher than the element that scrolls.
  const at = shown <= height ? top : Math.min(top / (shown - height), 1) * (whole - height)
  const first = Math.max(0, Math.floor(at / rowHeight) - BESIDE)
  const last = Math.min(count - 1, Math.ceil((at + height) / rowHeight) + BESIDE)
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
        left = { name, top: scrollTop }
        setView({ top: scrollTop, height: clientHeight })
      }}
    >
      <div role="presentation" style={{ height: `${shown}px` }}>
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
