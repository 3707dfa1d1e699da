package render

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
)

// Base is the commit that a change in the working tree is compared with.
type Base struct {
	// Commit is its ID.
	Commit string
	// IsMergeBase is set if Commit is not the named revision, but the last one that it shares with HEAD.
	IsMergeBase bool
	// Caveat says why the comparison may not show the user's change, or is empty.
	Caveat string
}

// FindBase returns the merge base of a revision and HEAD, in the repository that contains dir. Without
// one, it returns the revision itself. As in git diff, "A...HEAD" also means the merge base, and
// "A..HEAD" means A itself.
func FindBase(ctx context.Context, dir, revision string) (Base, error) {
	g := git{ctx, dir}
	where, err := g.locate()
	if err != nil {
		return Base{}, err
	}
	name, end, isExact := splitRange(revision)
	tip, err := g.resolve(name, where)
	if err != nil {
		return Base{}, err
	}
	head := g.commitID("HEAD")
	if end != "HEAD" && g.commitID(end) != head {
		return Base{}, fmt.Errorf("the range must end at HEAD, because the newer state is the working tree; "+
			"check out %s, and pass %s", end, name)
	}
	if isExact || tip == head || g.isParentOfHead(tip) {
		return Base{Commit: tip}, nil
	}
	args := []string{"merge-base", tip, "HEAD"}
	if merging := g.commitID("MERGE_HEAD"); merging != "" { // the working tree already has its changes
		args = append(args, merging)
	}
	out, err := g.run(args...)
	shared := strings.TrimSpace(string(out))
	switch {
	case ctx.Err() != nil:
		return Base{}, context.Cause(ctx)
	case err != nil && where.isShallow:
		return Base{Commit: tip, Caveat: fmt.Sprintf("compared with %[1]s itself, because this shallow clone has no "+
			"merge base, so any newer commit of %[1]s counts as undone by this change; %s", name, fullHistoryRemedy)}, nil
	case err != nil:
		return Base{Commit: tip, Caveat: "compared with " + name + " itself, because it shares no commit with HEAD"}, nil
	case shared == head:
		return Base{Commit: head, IsMergeBase: true, Caveat: fmt.Sprintf("only uncommitted changes are compared, "+
			"because %[1]s already contains HEAD; to compare with %[1]s itself, pass --against %[1]s..HEAD", name)}, nil
	}
	return Base{Commit: shared, IsMergeBase: shared != tip}, nil
}

// splitRange splits "A..B" or "A...B". A single revision, or a path with "..", ends at HEAD.
func splitRange(revision string) (start, end string, isExact bool) {
	start, end, isRange := strings.Cut(revision, "..")
	if !isRange || start == "" || strings.HasSuffix(start, "/") {
		return revision, "HEAD", false
	}
	end, hasThirdDot := strings.CutPrefix(end, ".")
	return start, cmp.Or(end, "HEAD"), !hasThirdDot
}

// isParentOfHead reads the commit object, which names its parents even if a shallow clone has cut them off.
func (g git) isParentOfHead(id string) bool {
	object, _ := g.run("cat-file", "commit", "HEAD") // a branch without a commit has no parent
	header, _, _ := strings.Cut(string(object), "\n\n")
	return slices.Contains(strings.Split(header, "\n"), "parent "+id)
}
