// Linked into the static program by tools/build-static.
//
// A static glibc still loads the modules that /etc/nsswitch.conf names, and crashes if they belong
// to another glibc version. This confines it to the two that are built in since glibc 2.34.
#include <nss.h>

#if !__GLIBC_PREREQ(2, 34)
#error "a static program needs glibc 2.34 or later on the machine that builds it"
#endif

__attribute__((constructor)) static void use_builtin_lookups(void) {
	__nss_configure_lookup("hosts", "files dns");
	__nss_configure_lookup("services", "files");
	__nss_configure_lookup("passwd", "files");
	__nss_configure_lookup("group", "files");
	__nss_configure_lookup("initgroups", "files");
}
