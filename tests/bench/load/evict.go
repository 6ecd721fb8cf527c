package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"
)

const fadviseDontNeed = 4

// evictFiles drops from the page cache the files that the processes have open
// and have not written since the given time. Their programs stay cached.
func evictFiles(pids []int, unchangedSince time.Time) error {
	for _, pid := range pids {
		dir := fmt.Sprintf("/proc/%d/fd", pid)
		entries, err := os.ReadDir(dir)
		if err != nil {
			return err
		}
		for _, entry := range entries {
			path, err := os.Readlink(filepath.Join(dir, entry.Name()))
			if err != nil || !filepath.IsAbs(path) || strings.HasSuffix(path, ".jar") || strings.HasSuffix(path, "/lib/modules") {
				continue
			}
			// A broker may close or delete a file at any time.
			if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() || info.ModTime().After(unchangedSince) {
				continue
			}
			if err := evictFile(path); err != nil && !os.IsNotExist(err) {
				return err
			}
		}
	}
	return nil
}

func evictFile(path string) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	if _, _, errno := syscall.Syscall6(syscall.SYS_FADVISE64, file.Fd(), 0, 0, fadviseDontNeed, 0, 0); errno != 0 {
		return fmt.Errorf("%s: %w", path, errno)
	}
	return nil
}
