# Sourced by the scripts that build something once for all clones and worktrees of this user.

# cached NAME KEY COMMAND... prints the folder for a key that describes its content. If the folder
# is missing, COMMAND is called with a new folder to fill. Deleting the cache is always safe.
cached() {
	local root=${XDG_CACHE_HOME:-$HOME/.cache}/banyan-build dir
	dir=$root/$1-$(sha256sum <<<"$2" | cut -c1-16)
	shift 2
	mkdir -p "$root"
	(
		flock 9
		[ ! -d "$dir" ] || exit 0
		# An interrupted build must not look finished.
		rm -rf "$dir.part" && mkdir "$dir.part" && "$@" "$dir.part" >&2 && mv "$dir.part" "$dir"
	) 9>"$dir.lock" && echo "$dir"
}
