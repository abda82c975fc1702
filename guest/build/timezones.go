package build

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
)

// appendTimeZones adds the toolchain's time zone database to a program, so that its nodes have the same zones on every host.
// Some distributions remove the database from the toolchain; the nodes then have none.
func (t *toolchain) appendTimeZones(program string) error {
	archive, err := os.ReadFile(filepath.Join(t.goroot, "lib", "time", "zoneinfo.zip"))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	section := encodeCustomSection(timeZoneSection, archive)
	module, err := os.ReadFile(program)
	if err != nil || bytes.HasSuffix(module, section) { // the go command has left the file alone
		return err
	}
	f, err := os.OpenFile(program, os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return err
	}
	_, err = f.Write(section)
	return errors.Join(err, f.Close())
}

// timeZoneSection is the name under which package guest finds the database.
const timeZoneSection = "seedbed.zoneinfo"

func encodeCustomSection(name string, content []byte) []byte {
	const id = 0
	body := append(append(binary.AppendUvarint(nil, uint64(len(name))), name...), content...)
	return append(binary.AppendUvarint([]byte{id}, uint64(len(body))), body...)
}
