#!/bin/bash
# install.sh DIR installs the Debian packages that are missing, and builds the five clients into DIR. Each gets a launcher
# there, named as in package fleet. DIR also gets HAProxy and a certificate for it.
set -euo pipefail
mkdir -p "$1"
out=$(realpath "$1")
cd "$(dirname "${BASH_SOURCE[0]}")/programs"

missing=()
for package in libmariadb-java libhikaricp-java libslf4j-java python3-pymysql python3-sqlalchemy php-cli php-mysql openssl; do
  [ "$(dpkg-query -Wf '${db:Status-Status}' "$package" 2>/dev/null)" = installed ] || missing+=("$package")
done
command -v javac >/dev/null || missing+=(default-jdk-headless)
command -v npm >/dev/null || missing+=(nodejs npm)
if [ ${#missing[@]} -gt 0 ]; then
  echo "installing ${missing[*]}" >&2
  apt-get -q update >&2
  DEBIAN_FRONTEND=noninteractive apt-get -q -o DPkg::Lock::Timeout=300 install -y --no-install-recommends "${missing[@]}" >&2
fi

# launcher NAME COMMAND... writes a script that runs the command with the script's arguments.
launcher() {
  printf '#!/bin/bash\nexec %s"$@"\n' "$(printf '%q ' "${@:2}")" >"$out/$1"
  chmod +x "$out/$1"
}

go build -o "$out/go" ./go

jars=$(printf '/usr/share/java/%s.jar:' mariadb-java-client HikariCP slf4j-api slf4j-nop)
javac -cp "$jars" -d "$out" Client.java
hikari=$(dpkg-query -Wf '${source:Upstream-Version}' libhikaricp-java)
launcher java "$(command -v java)" -XX:+UseSerialGC -XX:TieredStopAtLevel=1 "-Dhikari.version=$hikari" -cp "$jars$out" Client

cp client.js package.json package-lock.json "$out"
npm ci --prefix "$out" --ignore-scripts --no-audit --no-fund >&2
launcher node "$(command -v node)" "$out/client.js"

launcher python /usr/bin/python3 -u "$PWD/client.py"
launcher php /usr/bin/php "$PWD/client.php"

# HAProxy is only unpacked, because installing it would start a service.
if ! "$out/haproxy" -v >/dev/null 2>&1; then
  work=$(mktemp -d)
  trap 'rm -rf "$work"' EXIT
  apt-get -q update >&2
  (cd "$work" && apt-get -q download haproxy >&2)
  DEBIAN_FRONTEND=noninteractive apt-get -q -o DPkg::Lock::Timeout=300 satisfy -y --no-install-recommends \
    "$(dpkg-deb --field "$work"/*.deb Depends)" >&2
  dpkg-deb --extract "$work"/*.deb "$work"
  cp "$work/usr/sbin/haproxy" "$out"
fi
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=terminator \
  -out "$out/haproxy.crt" -keyout "$out/haproxy.crt.key"
