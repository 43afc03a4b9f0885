import { signal } from '@preact/signals'
import { loadPreference, savePreference } from './storage.ts'
import { texts } from './texts.ts'

const THEMES = ['auto', 'light', 'dark'] as const
type Theme = (typeof THEMES)[number]

const themeOf = (name: string | undefined): Theme => THEMES.find((theme) => theme === name) ?? 'auto'
const theme = signal<Theme>(themeOf(loadPreference('theme')))

export const applyTheme = (): void => {
  document.documentElement.dataset.theme = theme.value
}

const select = (name: string): void => {
  theme.value = themeOf(name)
  applyTheme()
  savePreference('theme', theme.value)
}

export const ThemeChoice = () => (
  <select aria-label={texts.theme.label} value={theme.value} onChange={(event) => select(event.currentTarget.value)}>
    {THEMES.map((name) => (
      <option key={name} value={name}>
        {texts.theme[name]}
      </option>
    ))}
  </select>
)
