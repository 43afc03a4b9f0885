import { expect, test } from 'vitest'
import { escapeText } from '../src/page/escape-text.ts'

test('control characters are escaped where a name is displayed, but not where it is submitted', () => {
  const [name, shown] = ['invoice\u202egpj.exe', 'invoice\\u202egpj.exe']
  const node = { props: { title: name, value: name, children: [name, [name, 1], 'שלום\n'] } }
  escapeText(node)
  expect(node.props).toEqual({ title: shown, value: name, children: [shown, [shown, 1], 'שלום\n'] })
})

test.each(['text', 1, null])('a node whose props are %j is left alone', (props) => {
  expect(() => escapeText({ props })).not.toThrow()
})
