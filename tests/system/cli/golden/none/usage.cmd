# what is seen without a server
rkv
rkv frob
rkv --frob get k
rkv -x5 get k
rkv gte k
rkv stat
rkv PUT k
rkv DELETE --frob k
rkv get k --timeout
rkv get k --timeout soon
rkv get k -w xml
rkv get k -w json -w json
rkv get k --help=yes
rkv get {1..1001}
rkv help
rkv help put
rkv help get
rkv help ls
rkv help delete
rkv help incr
rkv help append
rkv help txn
rkv help dump
rkv help load
rkv help status
rkv help shell
rkv help bench
rkv help demo
rkv help replicas
rkv help health
rkv help completion
rkv help options
rkv help version
rkv help help
rkv help frob
rkv help stauts
rkv exit
rkv completion csh
rkv completion words 'rkv p'
rkv completion words 'rkv get --co'
rkv completion words 'rkv -w '
rkv help a b
rkv bench frob
rkv bench get --reads 5
rkv bench --rate fast
rkv bench --keys 0
rkv bench --plot nowhere/plot.svg
rkv get k --rate 5
rkv member frob
rkv member list --no-wait
rkv member add kv4:x
