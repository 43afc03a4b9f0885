// Finds the rule for a path of a site. A forced rule covers a file under each URL that leads to it.
import { unescape as percentDecoded } from 'node:querystring'
import {
  ANY_PATH,
  applyRules,
  endsWithAnyName,
  fixedNamesOf,
  isHiding,
  type Rule,
  type Visit,
} from '@cluster/exporter/site'

type Names = readonly string[]

const INDEX = 'index.html'

/** Returns the other paths that may lead to the same page. */
function aliasesOf(names: Names): Names[] {
  const last = names.at(-1)
  if (last === undefined) return [[INDEX]]
  const page = last.replace(/\.html$/, '')
  const aliases = [names.with(-1, page === last ? `${last}.html` : page)]
  return page === 'index' ? [...aliases, names.slice(0, -1)] : page === last ? [...aliases, [...names, INDEX]] : aliases
}

const pageOf = (path: string): string => path.replace(/(^|\/)index(\.html)?$|\.html$/, '').replace(/^\/|\/$/g, '')

/** Whether an applied rule only chooses among the URLs of this page. */
const leadsTo = (rule: Rule, names: Names): boolean =>
  !isHiding(rule) &&
  pageOf(percentDecoded(rule.to.replace(/^https?:\/\/[^/]*|[?#].*/g, ''))) === pageOf(names.join('/'))

export class SiteRules {
  /** The headers that have chosen a rule. */
  readonly vary = new Set<string>()
  readonly #rules: readonly Rule[]
  readonly #visit: Visit

  constructor(rules: readonly Rule[], visit: Visit) {
    this.#rules = rules
    this.#visit = visit
  }

  ruleFor(names: Names): Rule | undefined {
    const own = this.#apply(this.#rules, names)
    const forced = this.#rules.filter(
      (rule) =>
        rule.isForced &&
        rule.from.splatAt < 0 &&
        rule.line < (own?.line ?? Infinity) &&
        // `/:language` is not meant for /index.html.
        (isHiding(rule) || !endsWithAnyName(rule.from)),
    )
    const others = aliasesOf(names).flatMap((alias) => this.#apply(forced, alias) ?? [])
    return others.find((rule) => !leadsTo(rule, names)) ?? own
  }

  /** The forced rule that covers the destination of a rewrite of the path `asked`. */
  ruleBehind(rewrite: Rule, destination: Names, asked: Names): Rule | undefined {
    const rule = this.ruleFor(destination)
    if (!rule?.isForced || rule.line === rewrite.line || leadsTo(rule, asked)) return undefined
    // A fixed destination is the author's choice: only a forced error that goes before it covers its page.
    const isFixed = this.#rules.some(({ line, to }) => line === rewrite.line && to === rewrite.to)
    return !isFixed || (isHiding(rule) && rewrite.status === 200 && rule.line < rewrite.line) ? rule : undefined
  }

  /** The paths at or below which a forced rule may cover a file for some visitor of this host. */
  coveredPaths(): Names[] {
    // A redirect to the URL of the request, as from HTTP to HTTPS, never applies.
    const applies = (rule: Rule) =>
      applyRules([{ ...rule, from: ANY_PATH, query: undefined, conditions: [] }], ['any'], this.#visit)?.isForced
    return this.#rules
      .filter((rule) => rule.isForced && applies(rule))
      .flatMap(({ from }) => {
        const names = fixedNamesOf(from)
        return [names, ...aliasesOf(names)]
      })
  }

  #apply(rules: readonly Rule[], names: Names): Rule | undefined {
    return applyRules(rules, names, this.#visit, ({ name }) => {
      this.vary.add('Cookie')
      if (name === 'language') this.vary.add('Accept-Language')
    })
  }
}
