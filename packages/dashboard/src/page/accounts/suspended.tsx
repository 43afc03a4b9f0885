import { logout, Shell } from '../shell.tsx'
import { texts } from '../texts.ts'
import { accountTexts } from './texts.ts'

/** Replaces the dashboard of an account until it is resumed, because all its requests would fail. */
export const Suspended = () => (
  <Shell pages={[]}>
    <h1>{accountTexts.suspension.title}</h1>
    <p class="banner" role="alert">
      {texts.login.suspended}
    </p>
    <div class="actions">
      <button type="button" class="button" onClick={logout}>
        {texts.login.logout}
      </button>
    </div>
  </Shell>
)
