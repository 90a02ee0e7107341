#!/usr/bin/env bash
# croner 11.2.2 and cron-parser 5.12.2, for a daily time that the start of daylight saving time skips. We had expected one
# answer. In Berlin, 02:30 becomes 03:00 with croner, and 03:30 with cron-parser. On Lord Howe Island, where the clocks
# advance by half an hour, croner moves 02:15 to 02:30, but cron-parser has no occurrence on that day at all.
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
npm init -y >/dev/null
npm install --silent croner@11.2.2 cron-parser@5.12.2
seen=$(node --input-type=module -e '
import { Cron } from "croner"
import { CronExpressionParser } from "cron-parser"
for (const [pattern, timeZone, from] of [
  ["30 2 * * *", "Europe/Berlin", "2027-03-27T12:00Z"],
  ["15 2 * * *", "Australia/Lord_Howe", "2027-10-02T00:00Z"]
]) {
  const currentDate = new Date(from)
  const times = [
    new Cron(pattern, { timezone: timeZone }).nextRun(currentDate),
    CronExpressionParser.parse(pattern, { tz: timeZone, currentDate }).next().toDate()
  ]
  console.log(times.map((time) => time.toLocaleString("sv", { timeZone }).slice(5, 16)).join(" and "))
}')
echo "$seen"
[ "$seen" = $'03-28 03:00 and 03-28 03:30\n10-03 02:30 and 10-04 02:15' ] || { echo 'the behaviour has changed'; exit 1; }
# Seen on 4 January 2027: "03-28 03:00 and 03-28 03:30", then "10-03 02:30 and 10-04 02:15".
