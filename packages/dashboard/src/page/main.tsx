import { options, render } from 'preact'
import { App } from './app.tsx'
import { escapeText } from './escape-text.ts'
import { liveness } from './server.ts'
import { applyTheme } from './theme.tsx'

const { vnode: next } = options
options.vnode = (node) => {
  escapeText(node)
  next?.(node)
}

applyTheme()
void liveness.check()
const root = document.querySelector('#app')
if (root !== null) render(<App />, root)
