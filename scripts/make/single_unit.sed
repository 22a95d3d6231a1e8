# Makes rkvd.service, of a single replica, out of rkvd@.service.
1,/^\[Unit]/c\
# A single replica of rkv: systemctl enable --now rkvd\
#   /etc/rkv/rkvd.env         its options, as environment variables (may be missing)\
#   /etc/rkv/joined.env       the same, written by rkvd-join\
#   /etc/rkv/tls              its certificates and access rules (may be missing)\
#   /var/lib/rkvd/single      its data\
[Unit]
s/^Description=.*/Description=The rkv key-value store/
/rkvd@%i\.socket/d
/^# Without rkvd@\.socket/d
s/ --id %i//
/^Environment=RKVD_REPLICAS=/d
s/rkvd-%i\.env/rkvd.env/
/^EnvironmentFile=-.etc.rkv.rkvd.env/a\
EnvironmentFile=-/etc/rkv/joined.env
s/%i/single/
