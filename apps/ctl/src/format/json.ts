const INDENT = '    '

/** Indents compact JSON by four spaces, as Go does. It avoids parsing the JSON, which would round 64-bit integers. */
export function indentJson(compact: string): string {
  let out = ''
  let depth = 0
  let start = 0
  for (let i = 0; i < compact.length; i++) {
    const char = compact[i]
    if (char === '"') {
      i = endOfString(compact, i)
      continue
    }
    if (char !== '{' && char !== '[' && char !== '}' && char !== ']' && char !== ',' && char !== ':') continue
    out += compact.slice(start, i)
    start = i + 1
    if (char === ':') out += ': '
    else if (char === ',') out += `,\n${INDENT.repeat(depth)}`
    else if (char === '{' || char === '[') {
      const next = compact[i + 1]
      if (next === '}' || next === ']') {
        out += char + next
        start = ++i + 1
      } else out += `${char}\n${INDENT.repeat(++depth)}`
    } else out += `\n${INDENT.repeat(--depth)}${char}`
  }
  return out + compact.slice(start)
}

function endOfString(text: string, start: number): number {
  for (let i = start + 1; i < text.length; i++) {
    if (text[i] === '\\') i++
    else if (text[i] === '"') return i
  }
  return text.length
}
