package rollouts

// timedPause is the pause with an end that the Rollout is in, nil if it is in none.
func (m *Machine) timedPause() *Pause {
	s := m.Status()
	if !s.Paused || s.Index >= len(m.spec.Steps) {
		return nil
	}
	pause := m.spec.Steps[s.Index].Pause
	if pause == nil || pause.Indefinite {
		return nil
	}
	return pause
}

// NextPause is how many seconds from now the pause ends that the Rollout is in, and whether
// it ends by itself. At rest one that is over goes on because each pass fails.
func (m *Machine) NextPause() (seconds int, ok bool) {
	s, b := m.Status(), m.spec.BlueGreen
	pause := m.timedPause()
	if b != nil && s.Paused && !b.Approval {
		pause = &Pause{Seconds: b.AutoPromotionSeconds}
	}
	if pause == nil {
		return 0, false
	}
	left := s.PausedAt + pause.Seconds - m.world.Now
	return left, left > 0
}

// Missing says whether the version wants pods that are not available.
func (m *Machine) Missing(version string) bool {
	rs, ok := m.ReplicaSet(version)
	return ok && rs.Available < rs.Size
}

// NextDeadline is how many seconds from now the next scale-down deadline is over, and
// whether there is one of a ReplicaSet with pods.
func (m *Machine) NextDeadline() (seconds int, ok bool) {
	for _, rs := range m.world.Sets {
		if rs.Deadline == nil || rs.Size == 0 || *rs.Deadline <= m.world.Now {
			continue
		}
		if left := *rs.Deadline - m.world.Now; !ok || left < seconds {
			seconds, ok = left, true
		}
	}
	return seconds, ok
}
