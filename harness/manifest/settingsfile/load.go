package settingsfile

import (
	"cmp"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/manifest/render"
	"reckon.dev/reckon/harness/manifest/repofs"
	"reckon.dev/reckon/harness/util/bounded"
	"reckon.dev/reckon/harness/util/lists"
)

// None is the value of Source.File that selects no file.
const None = "none"

// A Source specifies where to find the settings.
type Source struct {
	// BaseDir is the base of relative paths. Empty means the working directory.
	BaseDir string
	// Path is a file or directory of the repository.
	Path string
	// File, if set, is None or the file to read in place of the repository's own.
	File string
	// AllowDirs are directories outside the repository that links may lead to.
	AllowDirs []string
	// Rules lists the IDs of all rules.
	Rules []string
}

// Load reads and validates the settings. The file comes from the repository and is not trusted, so neither it
// nor a path in it may lead out of the repository.
func Load(s Source) (*File, error) {
	if s.File == None {
		return &File{}, nil
	}
	repo, err := repofs.New(s.BaseDir, s.AllowDirs...)
	if err != nil {
		return nil, err
	}
	defer repo.Close()
	f := &File{base: repo.AbsPath("."), root: findRoot(repo, s.Path)}
	if err := f.read(repo, s); err != nil {
		return nil, err
	}
	return f, nil
}

// ForOlderState returns the settings with which to check an older copy of the repository at s.Path, and how f
// differs from that copy's own file. They are those of f, so that both states are judged alike, except for the
// values files and versions, which are part of what is deployed. A file that is invalid there counts as absent.
func (f *File) ForOlderState(s Source) (_ *File, changes []string, _ error) {
	repo, err := repofs.New(s.BaseDir, s.AllowDirs...)
	if err != nil {
		return nil, nil, err
	}
	defer repo.Close()
	old, out := &File{base: repo.AbsPath("."), root: repo.AbsPath(s.Path)}, *f
	out.base, out.root = old.base, old.root
	if err := old.read(repo, s); err != nil || old.Name == "" {
		out.Values = lists.Filter(f.Values, func(name string) bool { return old.checkValuesFile(repo, name) == nil })
		return &out, f.changesSince(Settings{}), nil
	}
	out.Name, out.Values, out.Versions = cmp.Or(f.Name, old.Name), old.Values, old.Versions
	return &out, f.changesSince(old.Settings), nil
}

// read reads the file. It leaves f.Name empty if the repository has none.
func (f *File) read(repo *repofs.FS, s Source) error {
	repo.AllowPath(f.root)
	name := s.File
	if name != "" {
		repo.AllowPath(name)
	} else {
		name = repo.Rel(filepath.Join(f.root, manifest.SettingsFileName))
		if err := checkNames(repo, f.root); err != nil {
			return err
		}
		if _, missing := os.Lstat(repo.AbsPath(name)); missing != nil { // reading the manifests reports an unreadable root
			return nil
		}
	}
	text, err := repo.ReadFile(name, bounded.MiB)
	if err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	f.Name = name
	if err := f.parse(text, s.Rules); err != nil {
		return err
	}
	for i, name := range f.Values {
		if err := f.checkValuesFile(repo, name); err != nil {
			return f.node.Find("values").Index(i).Errorf("%s: %v", name, err)
		}
	}
	return nil
}

// findRoot returns the top of the Git repository that contains name. Without one, it returns the nearest
// directory with a settings file from name up to the base directory, or else name's own.
func findRoot(repo *repofs.FS, name string) string {
	if top, ok := repo.GitRoot(name); ok {
		return top
	}
	own := repo.AbsPath(name)
	if info, err := os.Stat(own); err != nil || !info.IsDir() {
		own = filepath.Dir(own)
	}
	for dir := own; filepath.IsLocal(repo.Rel(dir)); dir = filepath.Dir(dir) {
		if entries, _ := os.ReadDir(dir); slices.ContainsFunc(entries, isSettingsEntry) { // reading the manifests reports the error
			return dir
		}
		if repo.Rel(dir) == "." {
			break
		}
	}
	return own
}

func isSettingsEntry(e fs.DirEntry) bool { return manifest.ResemblesSettingsFile(e.Name()) }

// checkNames rejects a file in root that is meant to hold settings, but would not be read.
func checkNames(repo *repofs.FS, root string) error {
	entries, _ := repo.ReadDir(root) // reading the manifests reports the error
	for _, e := range entries {
		if isSettingsEntry(e) && e.Name() != manifest.SettingsFileName {
			return fmt.Errorf("%s: Reckon reads its settings only from %s; rename or remove the file", repo.Rel(filepath.Join(root, e.Name())),
				manifest.SettingsFileName)
		}
	}
	return nil
}

// checkValuesFile requires that a values file exists inside the repository, because rendering trusts it as it
// trusts one that the user names.
func (f *File) checkValuesFile(repo *repofs.FS, name string) error {
	_, err := repo.Stat(filepath.Join(f.root, render.FixedPartOfValues(name)))
	return err
}
