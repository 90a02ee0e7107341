# Runs one file of Redis' tests. Many of them first tell Redis from which size on it should use another encoding, or not to save.
# GoKeyDB has no such settings, so those commands are left out, and the tests check the behaviour all the same.
rename r r_as_it_is
proc r {args} {
    set setting {^config set (\w+-max-(ziplist|listpack|intset)-\w+|list-compress-depth|stream-node-max-entries|save) }
    if {[regexp -nocase $setting [lrange $args 0 3]]} {return OK}
    r_as_it_is {*}$args
}

set ::curfile tests/unit/$::env(REDIS_TEST_FILE).tcl
set file [open $::curfile]
set tests [read $file]
close $file
# Redis' tests put keys that are used together under the tag {t}. Without it, those keys lie in different buckets.
# The replacement has the same length and sorts alike, because some tests depend on that.
if {!$::cluster_mode} {set tests [string map {{{t}} ~t~} $tests]}
eval $tests
