#!/bin/sh
# A stand-in while tools/peers installs packages. It answers as the real one does when policy-rc.d
# denies everything.
case " $* " in
*' --query '* | *' --disclose-deny '*) exit 101 ;;
*' status '*) exit 4 ;;
esac
