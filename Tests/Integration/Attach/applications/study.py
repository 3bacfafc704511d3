"""Optuna: study.py DATABASE [SEED] runs 15 trials with a seed, and prints all trials."""

import sys

import optuna

optuna.logging.set_verbosity(optuna.logging.ERROR)
storage = f"sqlite:///{sys.argv[1]}"
for seed in sys.argv[2:]:
    sampler = optuna.samplers.RandomSampler(int(seed))
    study = optuna.create_study(study_name="study", storage=storage, sampler=sampler, load_if_exists=True)
    study.optimize(lambda trial: (trial.suggest_float("x", -9, 9) - 2) ** 2, n_trials=15)
for trial in optuna.load_study(study_name="study", storage=storage).trials:
    print(trial.number, trial.state.name, trial.params, trial.value)
