# Builds every package and program. This is the only caller of Turborepo, which by default reports usage and looks for
# updates. Its telemetry cannot be turned off in turbo.json.
export TURBO_TELEMETRY_DISABLED=1 TURBO_NO_UPDATE_NOTIFIER=1
exec turbo run build --output-logs=errors-only "$@"
