import { AccountApp } from './accounts/account-app.tsx'
import { Suspended } from './accounts/suspended.tsx'
import { AdminApp } from './admin-app.tsx'
import { Login } from './login.tsx'
import { Pending } from './pending.tsx'
import { usePolled } from './poll.ts'
import { isSuspension, needsLogin, server } from './server.ts'
import { Shell } from './shell.tsx'
import { setViewer, viewer } from './viewer.ts'

const VIEWER_MS = 5_000

async function askWho(signal: AbortSignal): Promise<{ readonly isSuspended: boolean }> {
  try {
    setViewer(await server.whoAmI({ signal }))
    return { isSuspended: false }
  } catch (err) {
    if (isSuspension(err)) return { isSuspended: true }
    throw err
  }
}

const Frame = () => {
  const { value, error, refresh } = usePolled(askWho, VIEWER_MS)
  const { isAdministrator, account } = viewer.value ?? {}
  if (value?.isSuspended) return <Suspended />
  if (isAdministrator) return <AdminApp />
  if (account !== undefined) return <AccountApp account={account} onChange={refresh} />
  return (
    <Shell pages={[]}>
      <Pending error={error} />
    </Shell>
  )
}

/** When the session expires, the page stays mounted behind the login dialog, which preserves the user's input. */
export const App = () => (
  <>
    <Frame />
    {needsLogin.value && <Login />}
  </>
)
