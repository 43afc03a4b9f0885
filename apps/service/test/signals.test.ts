import { expect, it } from 'vitest'
import { onSignals } from '../src/daemon/signals.ts'

it('the first signal stops, the second warns and the third exits, in any combination', () => {
  const steps: string[] = []
  const end = onSignals({
    stop: () => steps.push('stop'),
    kill: () => steps.push('kill'),
    write: (text) => steps.push(text.trim()),
  })
  process.emit('SIGINT')
  expect(steps).toEqual(['stop'])
  process.emit('SIGHUP')
  expect(steps).toHaveLength(2)
  expect(steps[1]).toMatch(/^!+\nShutdown is taking too long! Press Ctrl-c again to manually kill cluster\./)
  process.emit('SIGTERM')
  expect(steps.slice(2)).toEqual(['exiting cluster NOW', 'kill'])
  end()
})

it('every SIGHUP reloads the configuration', () => {
  const steps: string[] = []
  const step = (name: string) => () => void steps.push(name)
  const end = onSignals({ stop: step('stop'), kill: step('kill'), write: step('write'), reload: step('reload') })
  for (let i = 0; i < 4; i++) process.emit('SIGHUP')
  process.emit('SIGTERM')
  expect(steps).toEqual(['reload', 'reload', 'reload', 'reload', 'stop'])
  end()
})
