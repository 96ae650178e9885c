package testbroker

import (
	"archive/zip"
	"bytes"
	_ "embed"
	"io"
	"os"
	"path/filepath"
	"syscall"
	"testing"
)

// `./ordeal package` adds these files.
var (
	//go:embed broker.zip
	archive []byte
	//go:embed broker.sha256
	digest string
)

// executable unpacks the broker once per user and build.
func executable(t testing.TB) (string, error) {
	cache, err := os.UserCacheDir()
	if err == nil {
		cache = filepath.Join(cache, "ordeal", "broker")
		err = os.MkdirAll(cache, 0o755)
	}
	if err != nil { // this user has no home
		cache = t.TempDir()
	}
	directory := filepath.Join(cache, digest)
	program := filepath.Join(directory, "bin", "ordeal-broker")
	if _, err := os.Stat(program); err == nil {
		return program, nil
	}
	partial, err := os.MkdirTemp(cache, "partial")
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(partial)
	if err := unpack(partial); err != nil {
		return "", err
	}
	if err := os.Rename(partial, directory); err != nil && !os.IsExist(err) { // another test may have been faster
		return "", err
	}
	return program, nil
}

func unpack(directory string) error {
	files, err := zip.NewReader(bytes.NewReader(archive), int64(len(archive)))
	if err != nil {
		return err
	}
	for _, file := range files.File {
		content, err := file.Open()
		if err != nil {
			return err
		}
		data, err := io.ReadAll(content)
		if err != nil {
			return err
		}
		path := filepath.Join(directory, file.Name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			return err
		}
		if err := writeFile(path, data, file.Mode()); err != nil {
			return err
		}
	}
	return nil
}

// A process that is forked meanwhile would keep the program open for writing, and it could then not be executed.
func writeFile(path string, data []byte, mode os.FileMode) error {
	syscall.ForkLock.RLock()
	defer syscall.ForkLock.RUnlock()
	return os.WriteFile(path, data, mode)
}
