#!/bin/bash
# Command-line HTTP clients; README.md says what they do. FILE.form holds the form-encoded value.
client=$1 directory=$2 out=$(mktemp) body=$(mktemp)
shift 2
trap 'rm -f "$out" "$body" "$body.lua"' EXIT

# The headers of a browser's same-origin request. They pass only if the proxy forwards the original host name.
as_browser=()
[ "$client" = browser ] && as_browser=(-H 'Accept-Language: en' -H 'Sec-Fetch-Site: same-origin' -H 'Sec-Fetch-Mode: cors')

form() { printf 'key=%s&value=' "$1"; cat "$directory/$2.form"; }
curl_get() { curl -sS "${as_browser[@]}" -o "$out" -w '%{http_code}' "$1/get?key=$2" 2>&1; }
# Load generators discard bodies, so curl reads the key. Prints the error of the generator ($1) if the key exists, else the status.
check_run() { local status; status=$(curl_get "$2" "$3"); [ "$status" = 200 ] && [ -n "$1" ] && echo "$1" || echo "$status"; }

# set_… BASE KEY NAME and get_… BASE KEY print the status; get_… leaves the body in $out.
set_curl() { curl -sS "${as_browser[@]}" -o "$out" -w '%{http_code}' --data-urlencode "key=$2" --data-urlencode "value@$directory/$3" "$1/set" 2>&1; }
get_curl() { curl_get "$@"; }
set_browser() { set_curl "$@"; }
get_browser() { curl_get "$@"; }

wget_status() { wget -S -O "$out" --content-on-error --tries=1 "$@" 2>&1 | sed -n 's/^ *HTTP\/[0-9.]* \([0-9]*\).*/\1/p' | tail -1; }
set_wget() { form "$2" "$3" > "$body"; wget_status --post-file="$body" "$1/set"; }
get_wget() { wget_status "$1/get?key=$2"; }

http_status() { http --ignore-stdin --check-status --body "$@" > "$out" 2> "$body"; case $? in 0) echo 200;; 4) echo 404;; *) head -c 200 "$body";; esac; }
set_httpie() { http_status --form POST "$1/set" "key=$2" "value=@$directory/$3"; }
get_httpie() { http_status GET "$1/get?key=$2"; }

ab_error() { ab -q -l -n 20 -c 4 "$@" 2>&1 | awk '/^Complete requests:/ { n = $3 } /^(Failed requests|Non-2xx responses):/ { bad += $3 } END { if (n != 20 || bad > 0) print n + 0 " responses, " bad + 0 " bad" }'; }
set_ab() { form "$2" "$3" > "$body"; check_run "$(ab_error -p "$body" -T application/x-www-form-urlencoded "$1/set")" "$1" "$2"; }
get_ab() { check_run "$(ab_error -k "$1/get?key=$2")" "$1" "$2"; }

wrk_error() { wrk -t 1 -c 4 -d 1s "$@" 2>&1 | awk '/requests in/ { n = $1 } /Non-2xx|Socket errors/ { bad = $0 } END { print (n > 0 ? bad : "no response") }'; }
set_wrk() {
  form "$2" "$3" > "$body"
  printf 'wrk.method = "POST"\nwrk.headers["Content-Type"] = "application/x-www-form-urlencoded"\nwrk.body = io.open("%s"):read("*a")\n' "$body" > "$body.lua"
  check_run "$(wrk_error -s "$body.lua" "$1/set")" "$1" "$2"
}
get_wrk() { check_run "$(wrk_error "$1/get?key=$2")" "$1" "$2"; }

attempt() {
  local base=$1 key=$2 name status
  for name in plain umlaut large; do
    status=$("set_$client" "$base" "$key$name" "$name")
    [ "$status" = 200 ] || { echo "set of $name: $status $(head -c 200 "$out")"; return; }
    status=$("get_$client" "$base" "$key$name")
    [ "$status" = 200 ] && cmp -s "$out" "$directory/$name" || { echo "get of $name: $status $(head -c 200 "$out")"; return; }
  done
  status=$("get_$client" "$base" "${key}missing")
  [ "$status" = 404 ] && echo ok || echo "missing key: $status $(head -c 200 "$out")"
}

for each; do
  verdict=$(attempt "${each#*=}" "$client.${each%%=*}.")
  printf '%s\t%s\n' "${each%%=*}" "${verdict//[$'\n\t']/ }"
done
