#!/bin/sh
# A stand-in while tools/peers installs packages. A new init script gets links that leave it
# disabled, and that later upgrades keep.
for word; do
	shift
	case $word in
	defaults | start | stop) word=defaults-disabled ;;
	enable | disable) exit 0 ;;
	esac
	set -- "$@" "$word"
done
exec /usr/sbin/update-rc.d "$@"
