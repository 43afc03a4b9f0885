import type { ComponentChildren } from 'preact'
import type { Level } from './replica-status.ts'

const PATHS = {
  overview: 'M3 12h4l3-8 4 16 3-8h4',
  pins: 'M4 6h16M4 12h16M4 18h10',
  add: 'M12 5v14M5 12h14',
  peers:
    'M12 8.5 6.5 16M12 8.5l5.5 7.5M8 18h8M12 4a2 2 0 1 0 0 4 2 2 0 0 0 0-4ZM5.5 16a2 2 0 1 0 0 4 2 2 0 0 0 0-4ZM18.5 16a2 2 0 1 0 0 4 2 2 0 0 0 0-4Z',
  account: 'M12 4a4 4 0 1 0 0 8 4 4 0 0 0 0-8ZM4.5 20a7.5 5 0 0 1 15 0',
  key: 'M8 12a4 4 0 1 0 0 8 4 4 0 0 0 0-8ZM11 13l9-9M17 7l3 3M14 10l2 2',
  history: 'M4 12a8 8 0 1 0 2.5-5.8L4 8.5M4 4v4.5h4.5M12 8v4l3 2',
  tools: 'M4 7h9M17 7h3M4 17h3M11 17h9M15 5v4M9 15v4',
  menu: 'M4 7h16M4 12h16M4 17h16',
  search: 'M11 4a7 7 0 1 0 0 14 7 7 0 0 0 0-14ZM16 16l4 4',
  check: 'm5 12 5 5 9-10',
  alert: 'M12 4 2.5 20h19zM12 10v4M12 17v.1',
  close: 'M6 6l12 12M18 6 6 18',
  back: 'M15 5l-7 7 7 7',
  down: 'm6 9 6 6 6-6',
  copy: 'M9 9h11v11H9zM5 15H4V4h11v1',
  upload: 'M12 16V4M7 9l5-5 5 5M4 20h16',
  download: 'M12 4v12M7 11l5 5 5-5M4 20h16',
  eye: 'M2.5 12S6 5.5 12 5.5 21.5 12 21.5 12 18 18.5 12 18.5 2.5 12 2.5 12ZM12 9.5a2.5 2.5 0 1 0 0 5 2.5 2.5 0 0 0 0-5Z',
  file: 'M6 3h8l4 4v14H6zM14 3v4h4',
  folder: 'M3 6h6l2 2h10v11H3z',
  link: 'M14 4h6v6M20 4l-9 9M18 14v6H4V6h6',
} as const
export type IconName = keyof typeof PATHS

/** A decorative icon. It is hidden from screen readers, because the text next to it has the same meaning. */
export const Icon = ({ name }: { name: IconName }) => (
  <svg class="icon" viewBox="0 0 24 24" aria-hidden="true">
    <path d={PATHS[name]} />
  </svg>
)

/** A status in one word, coloured by its level. */
export const Badge = ({ level, children }: { level: Level; children: ComponentChildren }) => (
  <span class={`badge ${level}`}>{children}</span>
)

export const Panel = ({
  title,
  more,
  children,
  class: name = '',
}: {
  title: string
  more?: ComponentChildren
  children: ComponentChildren
  class?: string
}) => (
  <section class={`panel ${name}`}>
    <header>
      <h2>{title}</h2>
      {more}
    </header>
    {children}
  </section>
)

export const Empty = ({ children }: { children: ComponentChildren }) => <p class="empty">{children}</p>

export const TableHead = ({ names }: { names: readonly string[] }) => (
  <thead>
    <tr>
      {names.map((name) => (
        <th key={name} scope="col">
          {name}
        </th>
      ))}
    </tr>
  </thead>
)
