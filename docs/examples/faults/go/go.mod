module example/faults

go 1.19

// The newest release that Go 1.19 builds, which is Debian 12's.
require github.com/twmb/franz-go v1.16.1

require ordeal/testbroker v0.0.0

// The directory that dist/ordeal-go-*.tar.gz unpacks.
replace ordeal/testbroker => ./ordeal-go

require (
	github.com/klauspost/compress v1.17.4 // indirect
	github.com/pierrec/lz4/v4 v4.1.19 // indirect
	github.com/twmb/franz-go/pkg/kmsg v1.7.0 // indirect
)
