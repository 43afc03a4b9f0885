/** Shown in place of a secret. */
export const HIDDEN_VALUE = 'XXX_hidden_XXX'

/** Strips the credentials and hides the query of a URL, since either may be secret. Other text is unchanged. */
export function publicUrl(text: string): string {
  if (!/^\s*[a-z]+:\/\//i.test(text))
    return text.replace(/^[^\s:/]+:[^\s/]+@/, '').replace(/^([^\s?]+)\?[^\s=]+=.*/s, `$1?${HIDDEN_VALUE}`)
  // In a malformed URL, the password may contain any character.
  const credentials = URL.canParse(text) ? /(?<=:\/\/)[^/?#]*@/ : /(?<=:\/\/).*@/s
  return text.replace(credentials, '').replace(/\?.+/s, `?${HIDDEN_VALUE}`)
}
