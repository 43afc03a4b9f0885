import { needsLogin } from '../server.ts'
import { Shell } from '../shell.tsx'
import { texts } from '../texts.ts'
import { accountTexts } from './texts.ts'

const t = accountTexts.suspension

const showLogin = (): void => {
  needsLogin.value = true
}

/** Replaces the dashboard of an account until it is resumed, because all its requests would fail. */
export const Suspended = () => (
  <Shell pages={[]}>
    <h1>{t.title}</h1>
    <p class="banner" role="alert">
      {texts.login.suspended}
    </p>
    <div class="actions">
      <button type="button" class="button" onClick={showLogin}>
        {t.otherLogin}
      </button>
    </div>
  </Shell>
)
