# Shared by tools/check-packages, tools/check-chart, tools/check-clone and tools/check-install.

fail() { echo "FAIL: $*" >&2; exit 1; }
step() { echo "ok after ${SECONDS}s: $*"; }

# prints PATTERN COMMAND...: the command succeeds, and a line of its output matches.
prints() {
	local pattern=$1 out
	shift
	out=$("$@" 2>&1) || fail "$* failed: $out"
	grep -qE -- "$pattern" <<<"$out" || fail "$* does not print /$pattern/: $out"
}

# refuses PATTERN COMMAND...: the command fails, and a line of its output matches.
refuses() {
	local pattern=$1 out
	shift
	! out=$("$@" 2>&1) || fail "$* succeeded: $out"
	grep -qE -- "$pattern" <<<"$out" || fail "$* does not print /$pattern/: $out"
}

# eventually PATTERN COMMAND...: like prints, within three minutes.
eventually() {
	local pattern=$1 end=$((SECONDS + 180)) out
	shift
	until out=$("$@" 2>&1) && grep -qE -- "$pattern" <<<"$out"; do
		[ "$SECONDS" -lt "$end" ] || fail "$* never prints /$pattern/: $out"
		sleep 0.2
	done
}

# isolate SCRIPT ARGS... runs the script again in namespaces of its own, where every port is free,
# nothing outside can be reached, and all processes end with it.
isolate() {
	local as_root=()
	[ "$(id -u)" = 0 ] || as_root=(--user --map-root-user)
	unshare "${as_root[@]}" --net --pid --mount --fork --kill-child --mount-proc \
		env -u HTTPS_PROXY -u https_proxy -u HTTP_PROXY -u http_proxy PATH="$PATH:/usr/sbin:/sbin" \
		bash -c 'ip link set lo up && "$@"; exit $?' - "$@"
}
