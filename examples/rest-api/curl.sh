#!/bin/sh
# Pins, lists and unpins with curl. `sh curl.sh [url]`
set -eu
url=${1:-http://127.0.0.1:9094}
cid=bafkreigh2akiscaildcqabsyg3dfr6chu3fgpregiymsck7e7aqa4s52zy

curl -sS "$url/version"
curl -sS -X POST "$url/pins/$cid?name=example&meta-made=by+curl"
curl -sS "$url/allocations?filter=pin"                     # one JSON object per line
curl -sS "$url/allocations?name=example&limit=10" -H 'Accept: application/x-ndjson'    # an error would be the last line
curl -sS -o /dev/null -D - "$url/allocations/$cid?consistent=true" | grep -i '^x-cluster'   # staleness of the response
curl -sS -X DELETE "$url/pins/$cid" >/dev/null
curl -sS "$url/allocations/$cid"                           # {"code":404,"message":"pin is not part of the pinset"}
curl -sS -o /dev/null -w 'status %{http_code}\n' "$url/allocations"   # 204: the pinset is empty
